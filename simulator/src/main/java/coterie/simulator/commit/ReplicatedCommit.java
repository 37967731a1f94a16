package coterie.simulator.commit;

import static java.nio.charset.StandardCharsets.UTF_8;

import coterie.cluster.api.StrongOutcome;
import coterie.cluster.api.StrongRequest;
import coterie.cluster.api.TransactionOutcome;
import coterie.cluster.api.TransactionRequest;
import coterie.cluster.api.TransactionRequest.Part;
import coterie.cluster.message.Message;
import coterie.cluster.metadata.Command;
import coterie.cluster.register.Condition;
import coterie.cluster.register.Intent;
import coterie.cluster.register.RegisterState;
import coterie.features.strong.register.AcceptorRequest;
import coterie.features.strong.register.RegisterRequest;
import coterie.features.strong.transaction.TransactionRecord;
import coterie.features.strong.transaction.Transactions;
import coterie.node.testkit.ScriptedCluster;
import coterie.node.testkit.TransactionWorkload;
import coterie.ring.Key;
import coterie.ring.NodeId;
import coterie.simulator.commit.CommitDemo.ParticipantOutcome;
import coterie.storage.testkit.VirtualTime;
import coterie.storage.version.Content;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/**
 * Runs Coterie's own commit protocol on three real nodes. The transcript describes the register
 * states in their Paxos Accept messages.
 */
final class ReplicatedCommit {

    private static final String TRANSACTION_ID = "t1";
    private static final long TIMEOUT_MILLIS = 10_000;

    private final CommitDemo demo;
    private final ScriptedCluster cluster = new ScriptedCluster(CommitDemo.NODES.size(), 4);
    private final Map<Key, String> lastDescriptions = new HashMap<>();
    private final Set<Key> keysWithIntent = new HashSet<>();
    private boolean isCoordinatorUnreachable;

    ReplicatedCommit(CommitDemo demo) {
        this.demo = demo;
    }

    /**
     * Returns the outcome of each key, as read through n2 afterwards. The list also contains
     * COMMITTED if n1 reported a commit to its client, and BLOCKED if a later transaction on the
     * same keys failed.
     */
    List<ParticipantOutcome> run() {
        for (String node : CommitDemo.NODES) {
            cluster.node(node)
                    .loadDiskId(disk ->
                            cluster.applyMetadata(
                                    new Command.SetDisk(ScriptedCluster.id(node), disk)));
        }
        cluster.advanceMillis(100);
        cluster.setMessageFilter(this::shouldDeliver);
        List<ParticipantOutcome> outcomes = new ArrayList<>();
        demo.recordStep("n1", "is asked to write the keys a, b and c");
        transact(
                "n1",
                TRANSACTION_ID,
                new Content("text/plain", new byte[] {'1'}),
                isCommitted -> {
                    demo.recordStep(
                            "n1",
                            isCommitted
                                    ? "answers 200"
                                    : "answers 503: send it again, to any node");
                    if (isCommitted) {
                        outcomes.add(ParticipantOutcome.COMMITTED);
                    }
                });
        advanceMillis(100);
        demo.recordStep("n2", "is asked for the same keys by another transaction");
        transact(
                "n2",
                "next",
                null,
                isCommitted -> {
                    demo.recordStep("n2", isCommitted ? "gets them" : "does not get them");
                    if (!isCommitted) {
                        outcomes.add(ParticipantOutcome.BLOCKED);
                    }
                });
        advanceMillis(TIMEOUT_MILLIS);
        for (Key key : TransactionWorkload.KEYS) {
            cluster.node("n2")
                    .strongKeys()
                    .execute(
                            new StrongRequest(
                                    key,
                                    StrongRequest.Read.READ,
                                    null,
                                    TIMEOUT_MILLIS * VirtualTime.MILLI),
                            outcome -> outcomes.add(toParticipantOutcome(outcome)));
        }
        advanceMillis(TIMEOUT_MILLIS);
        return outcomes;
    }

    private static ParticipantOutcome toParticipantOutcome(StrongOutcome read) {
        return switch (read) {
            case StrongOutcome.Found _ -> ParticipantOutcome.COMMITTED;
            case StrongOutcome.Absent _ -> ParticipantOutcome.ABORTED;
            default -> ParticipantOutcome.BLOCKED;
        };
    }

    private void transact(
            String node, String id, @Nullable Content value, Consumer<Boolean> onResult) {
        List<Part> parts =
                TransactionWorkload.KEYS.stream()
                        .map(key -> new Part(key, Condition.Always.ALWAYS, value))
                        .toList();
        cluster.node(node)
                .strongKeys()
                .transact(
                        new TransactionRequest(id, parts, null, TIMEOUT_MILLIS * VirtualTime.MILLI),
                        outcome ->
                                onResult.accept(outcome instanceof TransactionOutcome.Committed));
    }

    private void advanceMillis(long millis) {
        for (long remainingMillis = millis; remainingMillis > 0; remainingMillis--) {
            cluster.advanceMillis(1);
            if (!isCoordinatorUnreachable && !demo.canReach("n2", "n1")) {
                isCoordinatorUnreachable = true;
                if (demo.isAlive("n1")) {
                    cluster.isolate("n1");
                } else {
                    cluster.crash("n1");
                }
            }
        }
    }

    private boolean shouldDeliver(NodeId to, Message message) {
        if (!demo.canReach(cluster.senderOf(message).value(), to.value())) {
            return false;
        }
        if (message instanceof RegisterRequest.AcceptorCall request
                && request.request() instanceof AcceptorRequest.Accept accept) {
            String description = describe(request.key(), accept.state());
            if (description != null
                    && !description.equals(lastDescriptions.put(request.key(), description))) {
                demo.recordStep("a majority stores", description);
            }
            if (keysWithIntent.size() == TransactionWorkload.KEYS.size()) {
                demo.onAllVotesReceived();
            }
        }
        return true;
    }

    /** Returns null if the state does not concern the first transaction. */
    private @Nullable String describe(Key key, RegisterState state) {
        Content content = state.content();
        if (key.equals(Transactions.recordKeyOf(TRANSACTION_ID)) && content != null) {
            TransactionRecord record = TransactionRecord.decode(content);
            return "the record: "
                    + (record.isOpen() ? "open" : record.isCommitted() ? "committed" : "aborted");
        }
        String name = new String(key.bytes(), UTF_8);
        Intent intent = state.intent();
        if (intent != null && intent.id().equals(TRANSACTION_ID)) {
            keysWithIntent.add(key);
            return name + " with an intent";
        }
        return keysWithIntent.remove(key)
                ? name + (content == null ? " as it was" : " with its new value")
                : null;
    }
}
