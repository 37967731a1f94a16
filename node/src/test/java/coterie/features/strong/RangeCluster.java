package coterie.features.strong;

import static coterie.features.strong.StrongScriptedCluster.TIMEOUT_NANOS;
import static coterie.node.testkit.ScriptedCluster.id;
import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import coterie.cluster.api.RangeOutcome;
import coterie.cluster.api.RangeRequest;
import coterie.cluster.message.Message;
import coterie.cluster.message.PeerReply;
import coterie.cluster.register.Ballot;
import coterie.cluster.register.RecentWrites;
import coterie.cluster.register.RegisterState;
import coterie.cluster.register.Version;
import coterie.cluster.testkit.TestRings;
import coterie.features.scan.RangeFetch;
import coterie.features.scan.RangePage;
import coterie.features.scan.ReadRange;
import coterie.features.strong.register.AcceptorRequest;
import coterie.features.strong.register.RegisterRequest;
import coterie.node.testkit.ScriptedCluster;
import coterie.ring.Epoch;
import coterie.ring.Key;
import coterie.ring.Member;
import coterie.ring.NodeId;
import coterie.ring.PartitionId;
import coterie.ring.RingChange;
import coterie.storage.row.ReplicatedRecord;
import coterie.storage.scan.DeletedRun;
import coterie.storage.update.Merge;
import coterie.storage.update.Slot;
import coterie.storage.version.Actor;
import coterie.storage.version.Content;
import coterie.storage.version.Dot;
import coterie.storage.version.Sibling;
import coterie.storage.version.Siblings;
import coterie.storage.version.Tombstone;
import coterie.storage.version.Value;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.function.BiPredicate;
import java.util.function.BooleanSupplier;
import org.jspecify.annotations.Nullable;

/**
 * A four-node test cluster with one collection of ordinary or strong keys. Three of the nodes are
 * the collection's primaries.
 */
public final class RangeCluster {

    static final String BUCKET = "~items@";

    final ScriptedCluster nodes = StrongScriptedCluster.bootstrap(4);

    final PartitionId partition = nodes.membership().ring().partitioner().of(key(""));
    final String primaryA = replica(0);
    final String primaryB = replica(1);
    final String primaryC = replica(2);
    final String nonPrimary = replica(3);
    BiPredicate<String, Message> shouldDrop = (_, _) -> false;

    /**
     * If false, each deleted key takes a row of a page, as it does once the replicas' runs differ.
     */
    boolean hasRuns = true;

    private final boolean isStrong;
    private final RangeFault fault;
    private final Map<Long, NodeId> originalRecipients = new HashMap<>();
    private @Nullable RangePage firstPage;

    RangeCluster(boolean isStrong, RangeFault fault) {

        this.isStrong = isStrong;
        this.fault = fault;

        // Lets the start-up sweeps finish,
        // because they would repair the differences that a test sets up.
        nodes.advanceMillis(15_000);
        nodes.setMessageFilter(this::filterMessage);
    }

    String replica(int index) {
        return TestRings.possibleReplicas(nodes.membership().ring(), key("")).get(index).value();
    }

    static Key key(String name) {
        return Key.of(BUCKET, ("c/" + name).getBytes(UTF_8));
    }

    static Content content(String text) {
        return new Content("text/plain", text.getBytes(UTF_8));
    }

    private boolean filterMessage(NodeId to, Message message) {
        if (shouldDrop.test(to.value(), message)) {
            return false;
        }
        if (!hasRuns && message instanceof ReadRange(long id, Epoch epoch, RangeFetch fetch)) {
            RangeFetch singleKeys =
                    new RangeFetch(
                            fetch.keys(),
                            fetch.isStrong(),
                            fetch.withValues(),
                            fetch.maxRows(),
                            fetch.maxBytes(),
                            fetch.n(),
                            fetch.r(),
                            DeletedRun.DISABLED);
            nodes.node(to.value())
                    .peerListener()
                    .onMessage(nodes.senderOf(message), new ReadRange(id, epoch, singleKeys));
            return false;
        }
        if (fault == RangeFault.QUERIES_FORMER_REPLICA && message instanceof ReadRange) {
            originalRecipients.put(message.id(), to);
            nodes.node(primaryC).peerListener().onMessage(nodes.senderOf(message), message);
            return false;
        }
        Message reply =
                fault == RangeFault.COUNTS_WIPED_REPLICA && message instanceof PeerReply.Refused
                        ? new RangePage(message.id(), message.epoch(), List.of(), false, false)
                        : message;
        if (fault != RangeFault.NONE && reply instanceof RangePage page) {
            NodeId from = originalRecipients.getOrDefault(page.id(), nodes.senderOf(message));
            firstPage = firstPage == null ? page : firstPage;
            nodes.node(to.value())
                    .peerListener()
                    .onMessage(from, fault.alter(page, firstPage, nodes.engine(from.value())));
            return false;
        }
        return true;
    }

    Ballot ballot(int version) {
        return new Ballot(nodes.membership().epoch().value(), 10L * version, 1);
    }

    public static RegisterState state(int version, @Nullable String value) {
        return new RegisterState(
                new Version(1, version),
                value == null ? null : content(value).compressed(),
                null,
                new RecentWrites(List.of(), Ballot.NONE));
    }

    void sendToAcceptor(String node, String name, AcceptorRequest request) {
        nodes.node(node)
                .peerListener()
                .onMessage(
                        id(nonPrimary),
                        new RegisterRequest.AcceptorCall(
                                0, nodes.membership().epoch(), key(name), request, 5_000));
    }

    /** Stores a version of a key on these replicas only. A null value is a delete. */
    void store(String name, int version, @Nullable String value, String... replicas) {
        send(name, version, value, replicas);
        nodes.advanceMillis(10);
    }

    /** Stores keys with consecutive numbers as names. */
    void storeAll(int from, int to, int version, @Nullable String value, String... replicas) {
        for (int i = from; i < to; i++) {
            send(Integer.toString(10_000_000 + i), version, value, replicas);
            if (i % 500 == 0 || i == to - 1) {
                nodes.advanceMillis(50);
                if (fault == RangeFault.NONE) {
                    nodes.clearSentMessages();
                }
            }
        }
    }

    private void send(String name, int version, @Nullable String value, String... replicas) {
        Siblings siblings = Siblings.NONE;
        for (int i = 1; !isStrong && i <= version; i++) {
            siblings =
                    siblings.write(
                            siblings.context(),
                            new Sibling(
                                    new Dot(new Actor(1, 1), i),
                                    i,
                                    value == null
                                            ? Tombstone.TOMBSTONE
                                            : content(value).compressed()));
        }
        for (String node : replicas) {
            if (isStrong) {
                sendToAcceptor(
                        node,
                        name,
                        new AcceptorRequest.Accept(
                                ballot(version), state(version, value), ballot(version + 1)));
            } else {
                nodes.engine(node)
                        .update(
                                new Slot.LocalReplica(key(name)),
                                new Merge(new ReplicatedRecord(siblings, 3), false),
                                _ -> {});
            }
        }
    }

    RangeRequest request(int limit, int maxBytes) {
        return new RangeRequest(
                BUCKET,
                partition,
                key("").bytes(),
                null,
                null,
                false,
                limit,
                maxBytes,
                null,
                null,
                null,
                TIMEOUT_NANOS);
    }

    List<RangeOutcome> startRead(String node, RangeRequest request) {
        List<RangeOutcome> outcomes = new ArrayList<>();
        firstPage = null;
        if (isStrong) {
            nodes.node(node).strongKeys().rangeStrong(request, outcomes::add);
        } else {
            nodes.node(node).ordinaryKeys().range(request, outcomes::add);
        }
        return outcomes;
    }

    RangeOutcome.Page readPage(String node, RangeRequest request) {
        return (RangeOutcome.Page)
                StrongScriptedCluster.awaitOutcome(nodes, startRead(node, request));
    }

    /** The values of all pages, or the name of the failure. */
    List<String> readValues(String node, int limit) {
        List<String> values = new ArrayList<>();
        for (RangeRequest request = request(limit, RangeRequest.MAX_BYTES); request != null; ) {
            RangeOutcome outcome =
                    StrongScriptedCluster.awaitOutcome(nodes, startRead(node, request));
            if (!(outcome instanceof RangeOutcome.Page page)) {
                return List.of(outcome.getClass().getSimpleName());
            }
            for (RangeOutcome.Entry entry : page.entries()) {
                Value value =
                        isStrong
                                ? entry.strongValue().content()
                                : entry.ordinaryValue().siblings().values().getFirst().value();
                values.add(new String(((Content) value).bytes(), UTF_8));
            }
            boolean isLast =
                    page.next() == null
                            || (fault == RangeFault.STOPS_AT_EMPTY_PAGE
                                    && page.entries().isEmpty());
            request =
                    isLast
                            ? null
                            : new RangeRequest(
                                    request.keyRange().after(page.next()),
                                    request.limit(),
                                    request.maxBytes(),
                                    request.n(),
                                    request.r(),
                                    request.kind(),
                                    request.timeoutNanos());
        }
        return List.copyOf(values);
    }

    /**
     * Reads all values through {@code node}, while all messages to {@code unreachable} are dropped.
     */
    List<String> readValuesWithout(String unreachable, String node) {
        shouldDrop = (to, _) -> to.equals(unreachable);
        return readValues(node, 2);
    }

    /** Begins a ring change that replaces {@code primaryC} with a new node, n5. */
    void beginReplacingReplicaC() {
        nodes.beginRingChange(new RingChange.Replace(id(primaryC), Member.of(id("n5")), false));
        StrongScriptedCluster.start(nodes, "n5");
    }

    void finishRingChange() {
        nodes.allowTransfers();
        await(() -> nodes.fetchesLeft() == 0);
        nodes.advanceRingChange();
        await(() -> nodes.dropsLeft() == 0);
        nodes.advanceRingChange();
        await(() -> nodes.dropsLeft() == 0);
        List.copyOf(nodes.membership().pendingDrops().keySet())
                .forEach(node -> nodes.confirmDropped(node.value()));
    }

    void await(BooleanSupplier condition) {
        int seconds = 0;
        do {
            nodes.advanceMillis(1_000);
            if (fault == RangeFault.NONE) {
                nodes.clearSentMessages();
            }
        } while (!condition.getAsBoolean() && ++seconds < 20_000);
        assertThat(condition.getAsBoolean()).isTrue();
    }
}
