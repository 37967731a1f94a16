package coterie.replication.quorum;

import static org.assertj.core.api.Assertions.assertThat;

import coterie.cluster.api.Failure;
import coterie.cluster.api.RequestTrace;
import coterie.cluster.bucket.ExtraQuorum;
import coterie.cluster.bucket.Quorum;
import coterie.cluster.bucket.QuorumSpec;
import coterie.cluster.bucket.ReplicaCount;
import coterie.cluster.message.Message;
import coterie.cluster.message.PeerReply;
import coterie.cluster.shard.Operation;
import coterie.cluster.shard.PeerMonitor;
import coterie.cluster.shard.ShardContext;
import coterie.cluster.testkit.TestMetadata;
import coterie.replication.FakeNode;
import coterie.replication.LoneShard;
import coterie.replication.ShardFixture;
import coterie.ring.Key;
import coterie.ring.Member;
import coterie.ring.Membership;
import coterie.ring.NodeId;
import coterie.ring.RingChange;
import coterie.ring.RingChangeResult;
import coterie.storage.memory.Quota;
import coterie.storage.testkit.VirtualTime;
import coterie.storage.version.Content;
import java.util.List;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * A key in a cluster of six nodes, whose first primary n1 coordinates the requests. No peer replies
 * unless the test does so for it.
 */
abstract class RequestScenario {

    static final long TIMEOUT_MILLIS = 3_000;
    static final long TIMEOUT_NANOS = TIMEOUT_MILLIS * VirtualTime.MILLI;
    static final long FALLBACK_MILLIS =
            PeerMonitor.fallbackDelayNanos(TIMEOUT_NANOS) / VirtualTime.MILLI;
    static final Content SMALL = new Content("t", new byte[8]);
    static final Content LARGE = new Content("t", new byte[(int) Quota.MIN_POOLED_BYTES]);

    final LoneShard lone = new LoneShard(6);
    final ShardFixture fixture = lone.fixture;
    final ShardContext shard = lone.context;
    final Coordinator coordinator = lone.shard.coordinator();
    final FakeNode node = fixture.n1().node();
    final Quota memory = shard.recordMemory().quota();
    final Key key = lone.keyAt(0);
    final NodeId second = lone.replicas(key).get(1);
    final NodeId third = lone.replicas(key).get(2);
    final NodeId fallback = lone.replicas(key).get(3);
    final NodeId nextFallback = lone.replicas(key).get(4);
    final NodeId lastFallback = lone.replicas(key).get(5);

    @Nullable RequestTrace trace;

    static QuorumSpec strict(int count) {
        return new QuorumSpec(3, new ReplicaCount.Exactly(count), Quorum.Kind.STRICT);
    }

    static QuorumSpec sloppy(int count) {
        return new QuorumSpec(3, new ReplicaCount.Exactly(count), Quorum.Kind.SLOPPY);
    }

    static ExtraQuorum expectingAllOf(int n) {
        return ExtraQuorum.expected(n, ReplicaCount.Symbolic.ALL);
    }

    /** The nodes that n1 has sent such a message, in the key's order, once for each message. */
    List<NodeId> recipientsOf(Class<? extends Message> kind) {
        return Stream.of(second, third, fallback, nextFallback, lastFallback)
                .flatMap(peer -> fixture.sentTo(peer, kind).stream().map(_ -> peer))
                .toList();
    }

    void acknowledge(NodeId peer) {
        lone.reply(peer, PeerReply.Stored::new);
    }

    void reject(NodeId peer) {
        lone.reject(peer, PeerReply.Reason.STORAGE_FAILED);
    }

    void passDeadline() {
        fixture.advanceMillis(TIMEOUT_MILLIS);
    }

    /** Starts a new epoch in which every key keeps its replicas. */
    void beginEpoch() {
        Membership membership = shard.rings().metadata().membership();
        adopt(membership.skipToEpoch(membership.epoch().next()));
    }

    void adopt(Membership membership) {
        fixture.n1().adopt(TestMetadata.of(membership));
    }

    Membership afterJoinBegins(NodeId joiner) {
        RingChange join = new RingChange.Join(Member.of(joiner));
        return ((RingChangeResult.Accepted) shard.rings().metadata().membership().propose(join, 3))
                .newMembership();
    }

    List<String> traceSteps() {
        return trace.steps().stream()
                .map(step -> (step.description() + " " + step.to() + " " + step.response()).strip())
                .toList();
    }

    /** Returns how many more requests the shard would let wait for late replies. */
    int freeLateReplySlots() {
        int count = 0;
        while (shard.activeOperations().tryAwaitLateReplies(new IdleOperation(shard))) {
            count++;
        }
        return count;
    }

    private static final class IdleOperation extends Operation<Void> {
        IdleOperation(ShardContext shard) {
            super(shard, 0, _ -> {});
        }

        @Override
        protected void onDeadline() {}
    }

    void assertNothingAwaitsLateReplies() {
        assertThat(freeLateReplySlots()).isEqualTo(1_024);
    }

    static List<Failure.ReplicaState> statesIn(Object outcome) {
        return ((Failure.QuorumNotMet) outcome)
                .replicas().stream().map(Failure.ReplicaReport::state).toList();
    }
}
