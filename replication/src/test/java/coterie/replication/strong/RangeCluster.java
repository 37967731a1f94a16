package coterie.replication.strong;

import static coterie.replication.strong.StrongScriptedCluster.TIMEOUT_NANOS;
import static coterie.replication.testkit.ScriptedCluster.id;
import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import coterie.replication.api.RangeOutcome;
import coterie.replication.api.RangeRequest;
import coterie.replication.membership.metadata.Command;
import coterie.replication.membership.metadata.LeaseMetadata;
import coterie.replication.strong.register.AcceptorRequest;
import coterie.replication.strong.register.Ballot;
import coterie.replication.strong.register.RecentWrites;
import coterie.replication.strong.register.RegisterState;
import coterie.replication.strong.register.Version;
import coterie.replication.testkit.ScriptedCluster;
import coterie.replication.transport.message.Message;
import coterie.replication.transport.message.PeerReply;
import coterie.replication.transport.message.PeerReply.RangePage;
import coterie.replication.transport.message.PeerRequest.ReadRange;
import coterie.replication.transport.message.RegisterRequest;
import coterie.ring.Key;
import coterie.ring.Member;
import coterie.ring.NodeId;
import coterie.ring.PartitionId;
import coterie.ring.RingChange;
import coterie.storage.Merge;
import coterie.storage.SharedRecord;
import coterie.storage.Slot;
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

/** One collection of ordinary or strong keys, on the primaries a, b and c of four nodes. */
final class RangeCluster {

    static final String BUCKET = "~items@";

    final ScriptedCluster nodes = StrongScriptedCluster.founded(4);
    final PartitionId partition = nodes.membership().ring().partitioner().of(key(""));
    final String a = replica(0);
    final String b = replica(1);
    final String c = replica(2);
    final String d = replica(3);
    BiPredicate<String, Message> loses = (_, _) -> false;

    private final boolean isStrong;
    private final RangeFault fault;
    private final Map<Long, NodeId> asked = new HashMap<>();
    private @Nullable RangePage nearest;

    RangeCluster(boolean isStrong, RangeFault fault) {
        this.isStrong = isStrong;
        this.fault = fault;
        nodes.agree(
                new Command.SetLease(
                        LeaseMetadata.DEFAULT.heldNanos(), nodes.membership().epoch()));
        // The sweeps after a start would repair the differences that a test sets up.
        nodes.pass(15_000);
        nodes.onArrival(this::arrives);
    }

    String replica(int place) {
        return ScriptedCluster.list(nodes.membership().ring(), key("")).get(place).value();
    }

    static Key key(String name) {
        return Key.of(BUCKET, ("c/" + name).getBytes(UTF_8));
    }

    static Content content(String text) {
        return new Content("text/plain", text.getBytes(UTF_8));
    }

    private boolean arrives(NodeId to, Message message) {
        if (loses.test(to.value(), message)) {
            return false;
        }
        if (fault == RangeFault.OLD_LIST && message instanceof ReadRange) {
            asked.put(message.id(), to);
            nodes.node(c).peerListener().received(nodes.senderOf(message), message);
            return false;
        }
        Message reply =
                fault == RangeFault.EMPTY_COUNTS && message instanceof PeerReply.Refused
                        ? new RangePage(message.id(), message.epoch(), List.of(), false, false)
                        : message;
        if (fault != RangeFault.NONE && reply instanceof RangePage page) {
            NodeId from = asked.getOrDefault(page.id(), nodes.senderOf(message));
            nearest = nearest == null ? page : nearest;
            nodes.node(to.value())
                    .peerListener()
                    .received(from, fault.alter(page, nearest, nodes.engine(from.value())));
            return false;
        }
        return true;
    }

    Ballot ballot(int version) {
        return new Ballot(nodes.membership().epoch().value(), 10L * version, 1);
    }

    static RegisterState state(int version, @Nullable String value) {
        return new RegisterState(
                new Version(1, version),
                value == null ? null : content(value),
                null,
                new RecentWrites(List.of(), Ballot.NONE));
    }

    void tell(String node, String name, AcceptorRequest request) {
        nodes.node(node)
                .peerListener()
                .received(
                        id(d),
                        new RegisterRequest.Ask(
                                0, nodes.membership().epoch(), key(name), request, 5_000));
    }

    /** Stores a version of a key on these replicas only. A null value is a delete. */
    void store(String name, int version, @Nullable String value, String... replicas) {
        send(name, version, value, replicas);
        nodes.pass(10);
    }

    /** Stores keys with consecutive numbers as names. */
    void storeAll(int from, int to, int version, @Nullable String value, String... replicas) {
        for (int i = from; i < to; i++) {
            send(Integer.toString(10_000_000 + i), version, value, replicas);
            if (i % 500 == 0 || i == to - 1) {
                nodes.pass(50);
                if (fault == RangeFault.NONE) {
                    nodes.forgetMessages();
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
                                    value == null ? Tombstone.TOMBSTONE : content(value)));
        }
        for (String node : replicas) {
            if (isStrong) {
                tell(
                        node,
                        name,
                        new AcceptorRequest.Accept(
                                ballot(version), state(version, value), ballot(version + 1)));
            } else {
                nodes.engine(node)
                        .update(
                                new Slot.Own(key(name)),
                                new Merge(new SharedRecord(siblings, 3), false),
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
                TIMEOUT_NANOS);
    }

    List<RangeOutcome> start(String node, RangeRequest request) {
        List<RangeOutcome> outcomes = new ArrayList<>();
        nearest = null;
        if (isStrong) {
            nodes.node(node).strongKeys().rangeStrong(request, outcomes::add);
        } else {
            nodes.node(node).ordinaryKeys().range(request, outcomes::add);
        }
        return outcomes;
    }

    RangeOutcome.Page page(String node, RangeRequest request) {
        return (RangeOutcome.Page) StrongScriptedCluster.first(nodes, start(node, request));
    }

    /** The values of all pages, or the name of the failure. */
    List<String> values(String node, int limit) {
        List<String> values = new ArrayList<>();
        for (RangeRequest request = request(limit, RangeRequest.MAX_BYTES); request != null; ) {
            RangeOutcome outcome = StrongScriptedCluster.first(nodes, start(node, request));
            if (!(outcome instanceof RangeOutcome.Page page)) {
                return List.of(outcome.getClass().getSimpleName());
            }
            for (RangeOutcome.Entry entry : page.entries()) {
                Value value =
                        isStrong
                                ? entry.strong().content()
                                : entry.ordinary().siblings().values().getFirst().value();
                values.add(new String(((Content) value).bytes(), UTF_8));
            }
            boolean isLast =
                    page.next() == null
                            || (fault == RangeFault.NEXT_IS_LIVE && page.entries().isEmpty());
            request = isLast ? null : request.after(page.next());
        }
        return values;
    }

    /** Reads while one replica receives nothing. */
    List<String> valuesWithout(String absent, String node) {
        loses = (to, _) -> to.equals(absent);
        return values(node, 2);
    }

    /** Begins to add a node that takes the partition from c. */
    void join() {
        nodes.begin(new RingChange.Replace(id(c), Member.of(id("n5")), false));
        StrongScriptedCluster.start(nodes, "n5");
    }

    void finishChange() {
        nodes.allMayFetch();
        await(() -> nodes.fetchesLeft() == 0);
        nodes.advance();
        await(() -> nodes.dropsLeft() == 0);
        nodes.advance();
        await(() -> nodes.dropsLeft() == 0);
        List.copyOf(nodes.membership().dropping().keySet())
                .forEach(node -> nodes.dropped(node.value()));
    }

    void await(BooleanSupplier condition) {
        int seconds = 0;
        do {
            nodes.pass(1_000);
            if (fault == RangeFault.NONE) {
                nodes.forgetMessages();
            }
        } while (!condition.getAsBoolean() && ++seconds < 20_000);
        assertThat(condition.getAsBoolean()).isTrue();
    }
}
