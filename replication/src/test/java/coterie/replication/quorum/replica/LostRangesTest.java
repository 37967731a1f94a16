package coterie.replication.quorum.replica;

import static coterie.storage.LossMarker.ALL_COPIES;
import static coterie.storage.LossMarker.LOCAL_COPIES;
import static coterie.storage.LossMarker.SINGLE_COPIES;
import static org.assertj.core.api.Assertions.assertThat;

import coterie.replication.LoneShard;
import coterie.replication.api.BucketProperties;
import coterie.replication.api.Failure;
import coterie.replication.api.GetRequest;
import coterie.replication.api.Losses;
import coterie.replication.api.Quorum;
import coterie.replication.api.ReadOutcome;
import coterie.replication.membership.metadata.Command;
import coterie.replication.testkit.ScriptedCluster;
import coterie.replication.transport.message.PeerReply;
import coterie.replication.transport.message.PeerReply.Reason;
import coterie.replication.transport.message.PeerRequest;
import coterie.replication.transport.message.RepairReply;
import coterie.replication.transport.message.RepairRequest.IsWhole;
import coterie.ring.Epoch;
import coterie.ring.Key;
import coterie.ring.NodeId;
import coterie.ring.PartitionId;
import coterie.storage.LossMarker;
import coterie.storage.PendingRepair;
import coterie.storage.PendingRepairChange;
import coterie.storage.StorageEngine;
import java.util.ArrayList;
import java.util.List;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.EnumSource;

/** Tests when a partition that lacks unknown records counts as restored, undecided or lost. */
class LostRangesTest {

    private final LoneShard n1 = new LoneShard(4);
    private final Key key = n1.keyAt(0);
    private final PartitionId partition = n1.partitionOf(key);
    private final NodeId second = n1.replicas(key).get(1);
    private final NodeId third = n1.replicas(key).get(2);
    private final LostWritesTracker tracker = n1.fixture.n1().lostWritesTracker();
    private final LostRanges ranges = tracker.lostRanges();

    private void review(LossMarker... newMarkers) {
        Stream.of(newMarkers).forEach(marker -> n1.mark(marker.in(partition)));
        ranges.review(n1.fixture.ring().partitioner().all());
        n1.settle();
    }

    private void setBucketN(int n) {
        BucketProperties defaults = BucketProperties.DEFAULT;
        n1.apply(
                new Command.SetBucket(
                        "n" + n,
                        new BucketProperties(
                                n,
                                defaults.r(),
                                defaults.w(),
                                defaults.kind(),
                                defaults.conflict())));
    }

    private void assertUndecided() {
        assertThat(n1.pendingRepairs()).containsExactly(LOCAL_COPIES.in(partition));
        assertThat(tracker.countsForStrictRead(key, 3, 2)).isFalse();
        assertThat(n1.shard.antiEntropy().isVerified()).isFalse();
        assertThat(ranges.losses()).isEqualTo(Losses.NONE);
    }

    private void assertLost() {
        assertThat(n1.pendingRepairs()).containsExactly(ALL_COPIES.in(partition));
        assertThat(ranges.losses().partitions()).containsExactly(partition.value());
        assertThat(tracker.mustKeep(partition)).isTrue();
        assertThat(n1.shard.antiEntropy().isVerified()).isTrue();
        review();
        assertThat(n1.pendingRepairs()).containsExactly(ALL_COPIES.in(partition));
    }

    @ParameterizedTest
    @CsvSource({"LOCAL_COPIES, false", "ALL_COPIES, false", "SINGLE_COPIES, true", "KEYS, true"})
    void replicaThatLacksSharedRecordsDoesNotClaimToBeWhole(LossMarker marker, boolean isWhole) {
        n1.mark(marker.in(partition));
        Epoch epoch = n1.context.epoch();

        assertThat(n1.serve(new IsWhole(1, epoch, partition)))
                .isEqualTo(new RepairReply.Verified(1, epoch, isWhole));
    }

    @Test
    void lostRangeIsNotListed() {
        review(ALL_COPIES);
        Epoch epoch = n1.context.epoch();

        assertThat(
                        n1.serve(
                                new PeerRequest.ListKeys(
                                        1, epoch, partition, "b", new byte[0], null, 1)))
                .isEqualTo(new PeerReply.Refused(1, epoch, Reason.DATA_LOST));
    }

    @ParameterizedTest
    @EnumSource(names = "UNSUPPORTED", mode = EnumSource.Mode.EXCLUDE)
    void rejectionDecidesNothingButALaterWholeReplicaDoes(Reason reason) {
        review(LOCAL_COPIES);
        n1.replyVerified(second, false);
        n1.reject(third, reason);
        assertUndecided();

        review();
        n1.replyVerified(second, false);
        n1.replyVerified(third, true);
        assertThat(n1.pendingRepairs()).isEmpty();
    }

    @Test
    void silentOrUnreachableReplicaDecidesNothing() {
        review(LOCAL_COPIES);
        n1.fixture.advanceMillis(20_000);
        assertUndecided();

        List.of(second, third).forEach(n1.shard::onDisconnected);
        review();
        assertUndecided();
    }

    @Test
    void olderReleaseCountsAsWhole() {
        review(LOCAL_COPIES);
        n1.reject(second, Reason.UNSUPPORTED);

        assertThat(n1.pendingRepairs()).isEmpty();
    }

    @Test
    void noReplicaIsAskedUntilAllHaveBeenCompared() {
        PendingRepair comparison =
                new PendingRepair(partition, third, PendingRepair.Reason.POSSIBLE_DATA_LOSS);
        n1.change(new PendingRepairChange.RecordRollback());
        review(LOCAL_COPIES);
        n1.change(new PendingRepairChange.AcknowledgeLostWrites(List.of(comparison)));
        review();
        assertThat(n1.sent(IsWhole.class)).isEmpty();

        n1.clear(comparison);
        review();
        review();
        assertThat(n1.sent(IsWhole.class)).hasSize(1);
    }

    @Test
    void rangeStaysUndecidedUntilItsLossIsDurable() {
        review(LOCAL_COPIES);
        n1.replyVerified(second, false);
        n1.failNextCommit();
        n1.replyVerified(third, false);
        assertUndecided();

        review();
        List.of(second, third).forEach(peer -> n1.replyVerified(peer, false));
        assertLost();
    }

    @Test
    void onlyTheReplicasOfTheSmallestSharedBucketCanRestoreARange() {
        List.of(1, 2, 4).forEach(this::setBucketN);
        review(LOCAL_COPIES);
        assertUndecided();

        n1.replyVerified(second, false);
        assertLost();
    }

    @Test
    void lostRangeStaysLostAfterAnotherSalvage() {
        List.of(ALL_COPIES.in(partition), LOCAL_COPIES.in(partition)).forEach(n1::mark);
        assertThat(ranges.isUndecided(partition)).isFalse();
        review();

        assertLost();
    }

    @Test
    void onlyCopiesStayLostAlthoughAnotherReplicaIsWhole() {
        review(LOCAL_COPIES, SINGLE_COPIES);
        assertThat(ranges.isUndecided(partition)).isTrue();
        n1.replyVerified(second, true);

        review();
        assertThat(n1.sent(IsWhole.class)).hasSize(1);
        assertThat(ranges.isLost(partition, 1)).isTrue();
        assertThat(ranges.isLost(partition, 2)).isFalse();
        assertThat(tracker.mustKeep(partition)).isTrue();
    }

    @Test
    void markersAreClearedWhereThisShardHadNothingToLose() {
        PartitionId asFourth = n1.partitionOf(n1.keyAt(3));
        PendingRepair ordinary = PendingRepair.withUnknownPeer(partition);
        List.of(
                        LOCAL_COPIES.in(asFourth),
                        SINGLE_COPIES.in(asFourth),
                        LOCAL_COPIES.in(partition),
                        ordinary)
                .forEach(n1::mark);
        ranges.review(List.of(asFourth));
        n1.settle();

        assertThat(n1.pendingRepairs()).containsExactly(ordinary);
    }

    @Test
    void acceptanceSparesAnUndecidedRange() {
        review(LOCAL_COPIES);
        assertThat(tracker.acceptLosses()).isFalse();
        n1.settle();

        assertUndecided();
    }

    @Test
    void lateRepliesDoNotRestoreAnAcceptedLoss() {
        review(LOCAL_COPIES, SINGLE_COPIES);
        assertThat(tracker.acceptLosses()).isTrue();
        List.of(second, third).forEach(peer -> n1.replyVerified(peer, false));

        assertThat(n1.pendingRepairs()).isEmpty();
        assertThat(ranges.losses()).isEqualTo(Losses.NONE);
    }

    @Test
    void rangeOfASingleNodeIsLostAtOnce() {
        ScriptedCluster cluster = new ScriptedCluster(1, 8);
        cluster.advanceMillis(100);
        StorageEngine engine = cluster.engine("n1");
        engine.updatePendingRepairs(
                new PendingRepairChange.MarkPending(LOCAL_COPIES.in(partition)), () -> {});
        cluster.advanceMillis(100);
        List<ReadOutcome> reads = new ArrayList<>();
        cluster.node("n1")
                .ordinaryKeys()
                .get(
                        new GetRequest(key, null, 1, null, Quorum.Kind.SLOPPY, 1_000_000_000L),
                        reads::add);
        cluster.advanceMillis(5_000);

        assertThat(reads.getFirst())
                .matches(read ->
                        read instanceof Failure.QuorumNotMet failure && failure.hasLostData());
        assertThat(engine.pendingRepairs()).containsOnlyKeys(ALL_COPIES.in(partition));
        assertThat(cluster.node("n1").repair().scrubStatus().lost().partitions())
                .containsExactly(partition.value());
    }
}
