package coterie.replication.repair;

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
import coterie.replication.membership.metadata.ClusterVersion;
import coterie.replication.membership.metadata.Command;
import coterie.replication.quorum.replica.CorruptRecords;
import coterie.replication.shard.Claim;
import coterie.replication.shard.ReplicaTrust;
import coterie.replication.testkit.ScriptedCluster;
import coterie.replication.transport.message.PeerReply;
import coterie.replication.transport.message.PeerReply.Reason;
import coterie.replication.transport.message.PeerRequest.ListPartitions;
import coterie.replication.transport.message.RepairReply;
import coterie.replication.transport.message.RepairRequest.IsWhole;
import coterie.ring.Epoch;
import coterie.ring.Key;
import coterie.ring.NodeId;
import coterie.ring.PartitionId;
import coterie.ring.Replicas;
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

/** Tests when a damaged partition counts as restored, undecided or lost, at cluster version 0.7. */
class LegacyLostRangesTest {

    private final LoneShard n1 = new LoneShard(4, ClusterVersion.V0_7);
    private final Key key = n1.keyAt(0);
    private final PartitionId partition = n1.partitionOf(key);
    private final NodeId second = n1.replicas(key).get(1);
    private final NodeId third = n1.replicas(key).get(2);
    private final CorruptRecords tracker = n1.fixture.n1().corruptRecords();
    private final ReplicaTrust trust = n1.context.trust();

    private void review(LossMarker... newMarkers) {
        Stream.of(newMarkers).forEach(marker -> n1.mark(marker.in(partition)));
        trust.review(() -> {});
        LegacyLossAssessment.startAllDue(n1.context, tracker);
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
                                defaults.conflict()),
                        true));
    }

    private boolean isWhole(int n) {
        return n1.serve(new IsWhole(1, n1.context.epoch(), partition, n))
                        instanceof RepairReply.Verified reply
                && reply.isVerified();
    }

    private void assertUndecided() {
        assertThat(n1.pendingRepairs()).containsExactly(LOCAL_COPIES.in(partition));
        assertThat(trust.evidenceFor(partition, "b", 3, 2).countsForStrictRead()).isFalse();
        assertThat(trust.isVerified()).isFalse();
        assertThat(tracker.losses()).isEqualTo(Losses.NONE);
    }

    private void assertLost(int n) {
        assertThat(n1.pendingRepairs()).containsExactly(LossMarker.upTo(n, partition));
        assertThat(tracker.losses().partitions()).containsExactly(partition.value());
        assertThat(tracker.legacyGuard().mustKeep(partition)).isTrue();
        assertThat(trust.isVerified()).isTrue();
        review();
        assertThat(n1.pendingRepairs()).containsExactly(LossMarker.upTo(n, partition));
    }

    @ParameterizedTest
    @CsvSource({"LOCAL_COPIES, false", "ALL_COPIES, false", "SINGLE_COPIES, true"})
    void replicaThatLacksSharedRecordsDoesNotClaimToBeWhole(LossMarker marker, boolean isWhole) {
        n1.mark(marker.in(partition));
        Epoch epoch = n1.context.epoch();

        assertThat(n1.serve(new IsWhole(1, epoch, partition, 2)))
                .isEqualTo(new RepairReply.Verified(1, epoch, isWhole));
    }

    @ParameterizedTest
    @CsvSource({"ALL_COPIES, DATA_LOST", "LOCAL_COPIES, STORAGE_FAILED"})
    void damagedOrLostRangeIsNotListed(LossMarker marker, Reason reason) {
        review(marker);
        Epoch epoch = n1.context.epoch();

        var start = new ListPartitions.Start(partition, null);
        PeerReply reply =
                n1.serve(new ListPartitions(1, epoch, false, "b", new byte[0], 1, List.of(start)));

        assertThat(((ListPartitions.Pages) reply).pages())
                .containsExactly(PeerReply.PartitionPage.rejected(reason));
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
        trust.comparisons().stream().filter(row -> !row.equals(comparison)).forEach(n1::clear);
        review();
        assertThat(n1.sent(IsWhole.class)).isEmpty();

        n1.clear(comparison);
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
        assertLost(3);
    }

    @Test
    void lossCoversOnlyTheBucketsWithoutAWholeReplica() {
        List.of(1, 2, 4).forEach(this::setBucketN);
        review(LOCAL_COPIES);
        assertUndecided();

        n1.replyVerified(second, false);
        n1.replyVerified(second, false);
        n1.replyVerified(third, true);

        assertLost(2);
        assertThat(trust.claimFor(partition, "n2")).isEqualTo(Claim.LOST);
        assertThat(trust.claimFor(partition, "b")).isEqualTo(Claim.COMPLETE);
        assertThat(isWhole(2)).isFalse();
        assertThat(isWhole(3)).isTrue();
    }

    @Test
    void peerIsAskedAboutTheNThatIsBeingAssessed() {
        setBucketN(2);
        review(LOCAL_COPIES);
        n1.replyVerified(second, false);

        assertThat(n1.sent(IsWhole.class)).extracting(IsWhole::n).containsExactly(2, 3);
    }

    @ParameterizedTest
    @CsvSource({"2, false", "3, true"})
    void replicaIsWholeOnlyForALargerNThanItHasLost(int n, boolean isWhole) {
        n1.mark(LossMarker.upTo(2, partition));
        Epoch epoch = n1.context.epoch();

        assertThat(n1.serve(new IsWhole(1, epoch, partition, n)))
                .isEqualTo(new RepairReply.Verified(1, epoch, isWhole));
    }

    @Test
    void lostRangeStaysLostAfterAnotherSalvage() {
        List.of(LossMarker.upTo(Replicas.MAX_COUNT, partition), LOCAL_COPIES.in(partition))
                .forEach(n1::mark);

        review();
        n1.replyVerified(second, true);

        assertLost(Replicas.MAX_COUNT);
    }

    @Test
    void onlyCopiesStayLostAlthoughAnotherReplicaIsWhole() {
        review(LOCAL_COPIES, SINGLE_COPIES);
        assertThat(trust.claimFor(partition, "b")).isEqualTo(Claim.UNDECIDED);
        n1.replyVerified(second, true);

        review();
        assertThat(n1.sent(IsWhole.class)).hasSize(1);
        assertThat(trust.evidenceFor(partition, "b", 1, 1).claim()).isEqualTo(Claim.LOST);
        assertThat(trust.evidenceFor(partition, "b", 2, 1).claim()).isEqualTo(Claim.COMPLETE);
        assertThat(tracker.legacyGuard().mustKeep(partition)).isTrue();
    }

    @Test
    void markersAreClearedWhereThisShardHadNothingToLose() {
        PartitionId asFourth = n1.partitionOf(n1.keyAt(3));
        List.of(
                        LOCAL_COPIES.in(asFourth),
                        SINGLE_COPIES.in(asFourth),
                        LOCAL_COPIES.in(PartitionId.of(99)))
                .forEach(n1::mark);

        review(LossMarker.UNKNOWN_COPIES);

        assertThat(n1.pendingRepairs()).isEmpty();
    }

    @Test
    void unknownCopiesAreLostIfABucketHasSingleCopies() {
        setBucketN(1);

        review(LossMarker.UNKNOWN_COPIES);

        assertThat(n1.pendingRepairs()).containsExactly(SINGLE_COPIES.in(partition));
    }

    @Test
    void droppedBucketIsExcludedOnlyFromEarlierLosses() {
        review(ALL_COPIES);
        trust.acceptMarkedLosses("b", _ -> {});
        n1.settle();
        List.of(second, third).forEach(peer -> n1.replyVerified(peer, false));
        review();
        assertThat(trust.claimFor(partition, "b")).isEqualTo(Claim.COMPLETE);
        assertThat(trust.claimFor(partition, "other")).isEqualTo(Claim.LOST);

        review(ALL_COPIES);

        assertThat(trust.claimFor(partition, "b")).isEqualTo(Claim.LOST);
    }

    @Test
    void acceptanceSparesAnUndecidedRange() {
        review(LOCAL_COPIES, SINGLE_COPIES);

        trust.acceptMarkedLosses(null, _ -> {});
        n1.settle();

        assertUndecided();
    }

    @Test
    void rangeOfASingleNodeIsLostAtOnce() {
        ScriptedCluster cluster = new ScriptedCluster(1, 8, ClusterVersion.V0_7);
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
        assertThat(engine.pendingRepairs())
                .containsOnlyKeys(LossMarker.upTo(Replicas.MAX_COUNT, partition));
        assertThat(cluster.node("n1").repair().scrubStatus().lost().partitions())
                .containsExactly(partition.value());
    }

    @ParameterizedTest
    @CsvSource({"true, 2", "false, 3"})
    void lossFromBeforeTheUpgradeIsAssessedAgain(boolean isThirdWhole, int lostN) {
        setBucketN(2);
        review(ALL_COPIES);
        assertThat(trust.claimFor(partition, "b")).isEqualTo(Claim.LOST);

        n1.replyVerified(second, false);
        n1.replyVerified(second, false);
        n1.replyVerified(third, isThirdWhole);

        assertThat(isWhole(lostN)).isFalse();
        assertThat(isWhole(lostN + 1)).isTrue();
    }
}
