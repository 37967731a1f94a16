package coterie.cluster.shard;

import static org.assertj.core.api.Assertions.assertThat;

import coterie.cluster.api.Failure.ReplicaState;
import coterie.replication.ShardFixture;
import coterie.ring.NodeId;
import coterie.ring.PartitionId;
import java.util.ArrayList;
import java.util.List;
import java.util.SplittableRandom;
import org.junit.jupiter.api.Test;

class PeerMonitorTest {

    private static final NodeId PEER = ShardFixture.N2;
    private static final NodeId SILENT = new NodeId("n3");

    private final ShardFixture fixture = new ShardFixture(3, 8);
    private final ShardContext shard = fixture.n1().context();
    private final PeerMonitor peers = shard.peers();
    private final LatencyEstimate estimate = new LatencyEstimate();
    private final List<ReplicaState> results = new ArrayList<>();

    @Test
    void estimatesTheMeanAndTheNinetyFifthPercentile() {
        new SplittableRandom(1).longs(10_000, 10_000_000, 110_000_000).forEach(estimate::record);

        assertThat(estimate.p95Nanos()).isBetween(90_000_000L, 110_000_000L);
        assertThat(estimate.meanNanos()).isBetween(40_000_000L, 80_000_000L);
    }

    @Test
    void estimateStaysWithinItsBoundsAndRecoversAfterASlowPeriod() {
        assertThat(p95After(1_000, 60_000_000_000L)).isEqualTo(LatencyEstimate.MAX_NANOS);
        assertThat(p95After(2_000, 2_000_000)).isLessThan(10_000_000);
        assertThat(p95After(2_000, 1)).isEqualTo(LatencyEstimate.MIN_NANOS);
    }

    private long p95After(int samples, long nanos) {
        for (int i = 0; i < samples; i++) {
            estimate.record(nanos);
        }
        return estimate.p95Nanos();
    }

    @Test
    void silentPeerIsRankedLastAndThenUnresponsiveUntilItsReplyCountsAsLost() {
        peers.recordReadLatency(SILENT, 0, 3_000_000);
        peers.recordReadLatency(PEER, 0, 5_000_000);
        probe(SILENT);
        assertThat(peers.rank(List.of(PEER, SILENT))).containsExactly(SILENT, PEER);

        fixture.advanceMillis(499);
        probe(SILENT);
        assertThat(peers.rank(List.of(SILENT, PEER))).containsExactly(PEER, SILENT);
        assertThat(peers.availabilityOf(SILENT)).isEqualTo(Availability.AVAILABLE);

        fixture.advanceMillis(1);
        assertThat(peers.availabilityOf(SILENT)).isEqualTo(Availability.UNRESPONSIVE);

        fixture.advanceMillis(PeerMonitor.REPLY_LOST_AFTER_NANOS / 1_000_000);
        assertThat(peers.availabilityOf(SILENT)).isEqualTo(Availability.AVAILABLE);
        assertThat(results).containsExactly(ReplicaState.TIMEOUT, ReplicaState.TIMEOUT);
    }

    @Test
    void concurrentCallersShareOneProbeWhoseReplyIsRecentForOneHedgeDelay() {
        probe(PEER);
        probe(PEER);
        assertThat(shard.pendingCalls().size()).isEqualTo(1);
        assertThat(peers.hasJustReplied(PEER)).isFalse();

        fixture.advanceMillis(3);
        assertThat(results).containsExactly(ReplicaState.OK, ReplicaState.OK);
        assertThat(peers.hasJustReplied(PEER)).isTrue();

        fixture.advanceMillis(peers.hedgeDelayNanos(PEER) / 1_000_000);
        assertThat(peers.hasJustReplied(PEER)).isFalse();
    }

    @Test
    void disconnectEndsTheProbe() {
        probe(SILENT);
        shard.onDisconnected(SILENT);

        assertThat(results).containsExactly(ReplicaState.UNREACHABLE);
        assertThat(peers.availabilityOf(SILENT)).isEqualTo(Availability.DOWN);
    }

    private void probe(NodeId peer) {
        peers.probe(peer, new PartitionId(0), results::add);
    }
}
