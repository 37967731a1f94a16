package coterie.replication.shard;

import static org.assertj.core.api.Assertions.assertThat;

import coterie.ring.NodeId;
import java.util.List;
import java.util.SplittableRandom;
import org.junit.jupiter.api.Test;

class PeerLatenciesTest {

    private static final NodeId A = new NodeId("a");
    private static final NodeId B = new NodeId("b");

    private final PeerLatencies latencies = new PeerLatencies();

    @Test
    void hedgesAtAboutTheNinetyFifthPercentile() {
        SplittableRandom random = new SplittableRandom(1);
        for (int i = 0; i < 10_000; i++) {
            latencies.recordLatency(A, random.nextLong(10_000_000, 110_000_000));
        }
        assertThat(latencies.hedgeAfterNanos(A)).isBetween(90_000_000L, 110_000_000L);
    }

    @Test
    void hedgeDelayRecoversAfterASlowPeriod() {
        for (int i = 0; i < 1_000; i++) {
            latencies.recordLatency(A, 400_000_000);
        }
        for (int i = 0; i < 2_000; i++) {
            latencies.recordLatency(A, 2_000_000);
        }
        assertThat(latencies.hedgeAfterNanos(A)).isLessThan(10_000_000);
    }

    @Test
    void keepsTheHedgeWithinItsBounds() {
        for (int i = 0; i < 10_000; i++) {
            latencies.recordLatency(A, 1);
            latencies.recordLatency(B, 60_000_000_000L);
        }
        assertThat(latencies.hedgeAfterNanos(A)).isEqualTo(PeerLatencies.MIN_HEDGE_NANOS);
        assertThat(latencies.hedgeAfterNanos(B)).isEqualTo(PeerLatencies.MAX_HEDGE_NANOS);
    }

    @Test
    void peerWithAnOverdueReplyIsRankedLastAndBecomesUnresponsive() {
        latencies.recordLatency(A, 3_000_000);
        latencies.recordLatency(B, 5_000_000);
        latencies.onRequestSent(A, 0);
        assertThat(order(1_000_000)).containsExactly(A, B);
        assertThat(order(20_000_000)).containsExactly(B, A);
        latencies.onRequestSent(A, PeerLatencies.UNRESPONSIVE_AFTER_NANOS - 1);
        assertThat(latencies.isUnresponsive(A, PeerLatencies.UNRESPONSIVE_AFTER_NANOS - 1))
                .isFalse();
        assertThat(latencies.isUnresponsive(A, PeerLatencies.UNRESPONSIVE_AFTER_NANOS)).isTrue();

        latencies.onReply(A, PeerLatencies.UNRESPONSIVE_AFTER_NANOS + 1);

        assertThat(latencies.isUnresponsive(A, 3 * PeerLatencies.UNRESPONSIVE_AFTER_NANOS))
                .isFalse();
        assertThat(order(3 * PeerLatencies.UNRESPONSIVE_AFTER_NANOS)).containsExactly(A, B);
    }

    @Test
    void lostReplyDoesNotMakeAPeerUnresponsiveForever() {
        latencies.onRequestSent(A, 0);
        assertThat(latencies.isUnresponsive(A, PeerLatencies.REPLY_LOST_AFTER_NANOS)).isTrue();
        assertThat(latencies.isUnresponsive(A, PeerLatencies.REPLY_LOST_AFTER_NANOS + 1)).isFalse();
        latencies.onRequestSent(A, PeerLatencies.REPLY_LOST_AFTER_NANOS + 1);
        assertThat(latencies.isUnresponsive(A, 2 * PeerLatencies.REPLY_LOST_AFTER_NANOS)).isTrue();
    }

    @Test
    void replyCountsAsRecentWithinThePeersPercentileLatency() {
        assertThat(latencies.hasRepliedRecently(A, 0)).as("before any reply").isFalse();
        latencies.onReply(A, 0);
        long percentileNanos = latencies.hedgeAfterNanos(A);
        assertThat(latencies.hasRepliedRecently(A, percentileNanos)).isTrue();
        assertThat(latencies.hasRepliedRecently(A, percentileNanos + 1)).isFalse();

        latencies.onDisconnected(A);

        assertThat(latencies.hasRepliedRecently(A, 0)).isFalse();
    }

    private List<NodeId> order(long now) {
        return latencies.rankByLatency(List.of(A, B), new NodeId("self"), _ -> true, now);
    }

    @Test
    void ordersPeersByTheirRecentMean() {
        for (int i = 0; i < 100; i++) {
            latencies.recordLatency(A, 5_000_000);
            latencies.recordLatency(B, 3_000_000);
        }
        assertThat(latencies.meanNanos(B)).isLessThan(latencies.meanNanos(A));
    }
}
