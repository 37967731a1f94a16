package coterie.cluster.membership;

import static org.assertj.core.api.Assertions.assertThat;

import coterie.cluster.membership.log.MetadataLog;
import coterie.cluster.membership.log.MetadataLogListener;
import coterie.cluster.membership.log.ProposalResult;
import coterie.cluster.message.ConsensusMessage;
import coterie.cluster.message.Message;
import coterie.cluster.message.MessageCodec;
import coterie.cluster.metadata.ClusterMetadata;
import coterie.cluster.metadata.Command;
import coterie.cluster.metadata.MetadataCodec;
import coterie.cluster.paxos.PaxosLog;
import coterie.cluster.testkit.FakeEnvironment;
import coterie.cluster.testkit.Network;
import coterie.cluster.testkit.TestMetadata;
import coterie.consensus.LogState;
import coterie.ring.Epoch;
import coterie.ring.IncomingReplica;
import coterie.ring.Member;
import coterie.ring.Membership;
import coterie.ring.NodeId;
import coterie.ring.PendingRingChange;
import coterie.ring.Ring;
import coterie.ring.RingChange;
import coterie.storage.testkit.VirtualTime;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Objects;
import java.util.SortedMap;
import java.util.SplittableRandom;
import java.util.TreeMap;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.TestReporter;

/** Measures the cost of a ring change with 1,000 members and 4,096 partitions. */
class ThousandMembersTest {

    private static final MessageCodec CODEC = new MessageCodec();

    private static final int MEMBERS = 1_000;
    private static final int PARTITIONS = 4_096;
    private static final int VOTERS = 5;
    private static final int N = 3;
    private static final long MILLIS = 1_000_000;
    private static final long HOP_NANOS = MILLIS;
    private static final long SYNC_NANOS = 5 * MILLIS;
    private static final NodeId JOINER = new NodeId("joiner");

    private final SplittableRandom random = new SplittableRandom(1);
    private final VirtualTime time = new VirtualTime();
    private final Network network = new Network(time, HOP_NANOS);
    private final SortedMap<NodeId, LogOnlyNode> nodes = new TreeMap<>();
    private long messages;
    private long bytes;
    private int updatedMembers;

    /** A member that runs only the metadata log. */
    private final class LogOnlyNode implements MetadataLogListener {
        private final NodeId self;
        private final MetadataLog metadataLog;

        LogOnlyNode(NodeId self, ClusterMetadata initial) {
            this.self = self;
            LogState initialState =
                    PaxosLog.initialState(BootstrapSnapshot.snapshot(initial, VOTERS), random);
            FakeEnvironment environment = new FakeEnvironment(time, random, this::send);
            this.metadataLog = new MetadataLog(self, initialState, this::save, environment, this);
        }

        private void save(byte[] state, Runnable onDurable) {
            time.schedule(SYNC_NANOS, onDurable);
        }

        private void send(NodeId to, Message message) {
            messages++;
            bytes += CODEC.toBytes(message).length;
            LogOnlyNode target = nodes.get(to);
            if (target != null && message instanceof ConsensusMessage consensus) {
                network.send(
                        self, to, () -> target.metadataLog.onMessage(self, consensus.message()));
            }
        }

        @Override
        public void onMetadataChanged(ClusterMetadata state) {
            if (state.membership().epoch().compareTo(Epoch.FIRST) > 0) {
                updatedMembers++;
            }
        }

        @Override
        public void recordEvent(Enum<?> event) {}

        @Override
        public void onUndecodable(String reason) {
            throw new AssertionError(reason);
        }
    }

    private void runFor(long nanos) {
        long deadlineNanos = time.nanos() + nanos;
        while (updatedMembers < MEMBERS && time.step(deadlineNanos)) {}
    }

    private static Ring ring() {
        List<Member> members =
                IntStream.rangeClosed(1, MEMBERS)
                        .mapToObj(number ->
                                Member.of(new NodeId(String.format(Locale.ROOT, "n%04d", number))))
                        .toList();
        return Ring.initial(members, PARTITIONS);
    }

    /** Needs no running nodes, because the two rings determine which replicas move. */
    @Test
    @Tag("ci")
    void joinMovesAtMostTwiceTheMinimumNumberOfReplicas(TestReporter reporter) {
        Ring before = ring();
        List<Member> members = new ArrayList<>(before.members());
        members.add(Member.of(JOINER));
        Ring after = before.next(members);

        List<IncomingReplica> replicas =
                IncomingReplica.between(before, after).stream()
                        .filter(replica ->
                                replica.position() < N && replica.previousPosition() >= N)
                        .toList();
        int minMoves = N * PARTITIONS / (MEMBERS + 1);
        reporter.publishEntry("replicas moved", replicas.size() + ", minimum " + minMoves);
        assertThat(replicas).hasSizeBetween(minMoves, 2 * minMoves);
    }

    @Test
    @Tag("long")
    @Tag("consensus")
    void ringChangeReachesAllMembersWithFewMessagesEach(TestReporter reporter) {
        ClusterMetadata initial = TestMetadata.of(ring());
        for (Member member : initial.membership().ring().members()) {
            nodes.put(member.id(), new LogOnlyNode(member.id(), initial));
        }
        nodes.values().forEach(node -> node.metadataLog.start());
        runFor(5_000 * MILLIS);
        messages = 0;
        bytes = 0;
        long proposedAt = time.nanos();
        long[] decidedAt = new long[1];
        LogOnlyNode proposer = nodes.firstEntry().getValue();
        proposer.metadataLog.propose(
                new Command.Begin(new RingChange.Join(Member.of(JOINER)), null),
                5_000 * MILLIS,
                result -> {
                    assertThat(result).isInstanceOf(ProposalResult.Committed.class);
                    decidedAt[0] = time.nanos();
                });
        runFor(10_000 * MILLIS);

        ClusterMetadata metadata = Objects.requireNonNull(proposer.metadataLog.state());
        PendingRingChange change = Objects.requireNonNull(metadata.membership().pendingChange());
        assertThat(change.step()).isEqualTo(PendingRingChange.Step.BEGIN);
        assertThat(updatedMembers).as("members that have stored the change").isEqualTo(MEMBERS);
        int size = MetadataCodec.encode(metadata).length;
        reporter.publishEntry(
                Map.of(
                        "bytes of the metadata",
                        String.format(
                                Locale.ROOT,
                                "%,d (%,d before the change)",
                                size,
                                MetadataCodec.encode(initial).length),
                        "committed after",
                        (decidedAt[0] - proposedAt) / MILLIS + " ms",
                        "known to all after",
                        (time.nanos() - proposedAt) / MILLIS + " ms",
                        "messages",
                        String.format(Locale.ROOT, "%,d (%,d bytes in total)", messages, bytes)));
        assertThat(size).isLessThan(256 << 10);
        assertThat(messages).isLessThan(20L * MEMBERS);
        assertThat(time.nanos() - proposedAt).isLessThan(1_000 * MILLIS);
        Membership membership = metadata.membership();
        assertThat(membership.advance().advance().ring().members()).hasSize(MEMBERS + 1);
    }
}
