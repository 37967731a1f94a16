package coterie.simulator.commit;

import static java.nio.charset.StandardCharsets.UTF_8;

import coterie.replication.api.StrongOutcome;
import coterie.replication.api.StrongRequest;
import coterie.replication.api.TransactionOutcome;
import coterie.replication.api.TransactionRequest;
import coterie.replication.api.TransactionRequest.Part;
import coterie.replication.membership.metadata.Command;
import coterie.replication.strong.register.AcceptorRequest;
import coterie.replication.strong.register.Condition;
import coterie.replication.strong.register.Intent;
import coterie.replication.strong.register.RegisterState;
import coterie.replication.strong.transaction.TransactionRecord;
import coterie.replication.strong.transaction.Transactions;
import coterie.replication.testkit.ScriptedCluster;
import coterie.replication.testkit.TransactionWorkload;
import coterie.replication.transport.message.Message;
import coterie.replication.transport.message.RegisterRequest;
import coterie.ring.Key;
import coterie.ring.NodeId;
import coterie.simulator.commit.CommitDemo.PartOutcome;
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
 * Runs Coterie's own commit protocol on three whole nodes. The transcript is derived from the
 * states that they propose to each other.
 */
final class ReplicatedCommit {

    private static final String ID = "t1";
    private static final long TIMEOUT_MILLIS = 10_000;

    private final CommitDemo play;
    private final ScriptedCluster troupe = new ScriptedCluster(CommitDemo.NODES.size(), 4);
    private final Map<Key, String> told = new HashMap<>();
    private final Set<Key> held = new HashSet<>();
    private boolean isParted;

    ReplicatedCommit(CommitDemo play) {
        this.play = play;
    }

    /** How the keys stand for a client of n2 that needs them next; and what n1 has told its own. */
    List<PartOutcome> run() {
        for (String node : CommitDemo.NODES) {
            troupe.node(node)
                    .findDisk(disk ->
                            troupe.agree(new Command.SetDisk(ScriptedCluster.id(node), disk)));
        }
        troupe.pass(100);
        troupe.onArrival(this::arrives);
        List<PartOutcome> fates = new ArrayList<>();
        play.tell("n1", "is asked to write the keys a, b and c");
        transact(
                "n1",
                ID,
                new Content("text/plain", new byte[] {'1'}),
                isCommitted -> {
                    play.tell(
                            "n1",
                            isCommitted
                                    ? "answers 200"
                                    : "answers 503: send it again, to any node");
                    if (isCommitted) {
                        fates.add(PartOutcome.COMMITTED);
                    }
                });
        pass(100);
        play.tell("n2", "is asked for the same keys by another transaction");
        transact(
                "n2",
                "next",
                null,
                isCommitted -> {
                    play.tell("n2", isCommitted ? "gets them" : "does not get them");
                    if (!isCommitted) {
                        fates.add(PartOutcome.BLOCKED);
                    }
                });
        pass(TIMEOUT_MILLIS);
        for (Key key : TransactionWorkload.KEYS) {
            troupe.node("n2")
                    .strongKeys()
                    .strong(
                            new StrongRequest(
                                    key,
                                    StrongRequest.Read.READ,
                                    null,
                                    TIMEOUT_MILLIS * VirtualTime.MILLI),
                            outcome -> fates.add(fateOf(outcome)));
        }
        pass(TIMEOUT_MILLIS);
        return fates;
    }

    private static PartOutcome fateOf(StrongOutcome read) {
        return switch (read) {
            case StrongOutcome.Found _ -> PartOutcome.COMMITTED;
            case StrongOutcome.Absent _ -> PartOutcome.ABORTED;
            default -> PartOutcome.BLOCKED;
        };
    }

    private void transact(
            String node, String id, @Nullable Content value, Consumer<Boolean> committed) {
        List<Part> parts =
                TransactionWorkload.KEYS.stream()
                        .map(key -> new Part(key, Condition.Always.ALWAYS, value))
                        .toList();
        troupe.node(node)
                .strongKeys()
                .transact(
                        new TransactionRequest(id, parts, null, TIMEOUT_MILLIS * VirtualTime.MILLI),
                        outcome ->
                                committed.accept(outcome instanceof TransactionOutcome.Committed));
    }

    private void pass(long millis) {
        for (long left = millis; left > 0; left--) {
            troupe.pass(1);
            if (!isParted && !play.reaches("n2", "n1")) {
                isParted = true;
                if (play.isAlive("n1")) {
                    troupe.silence("n1");
                } else {
                    troupe.crash("n1");
                }
            }
        }
    }

    private boolean arrives(NodeId to, Message message) {
        if (!play.reaches(troupe.senderOf(message).value(), to.value())) {
            return false;
        }
        if (message instanceof RegisterRequest.Ask ask
                && ask.request() instanceof AcceptorRequest.Accept accept) {
            String words = words(ask.key(), accept.state());
            if (words != null && !words.equals(told.put(ask.key(), words))) {
                play.tell("a majority stores", words);
            }
            if (held.size() == TransactionWorkload.KEYS.size()) {
                play.votesAreIn();
            }
        }
        return true;
    }

    /** Null for what is not about the first transaction. */
    private @Nullable String words(Key key, RegisterState state) {
        Content content = state.content();
        if (key.equals(Transactions.recordOf(ID)) && content != null) {
            TransactionRecord record = TransactionRecord.decode(content);
            return "the record: "
                    + (record.isOpen() ? "open" : record.isCommitted() ? "committed" : "aborted");
        }
        String name = new String(key.bytes(), UTF_8);
        Intent intent = state.intent();
        if (intent != null && intent.id().equals(ID)) {
            held.add(key);
            return name + " with an intent";
        }
        return held.remove(key)
                ? name + (content == null ? " as it was" : " with its new value")
                : null;
    }
}
