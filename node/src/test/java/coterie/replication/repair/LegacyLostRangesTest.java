package coterie.replication.repair;

import static coterie.storage.row.LossMarker.ALL_COPIES;
import static coterie.storage.row.LossMarker.LOCAL_COPIES;
import static coterie.storage.row.LossMarker.SINGLE_COPIES;
import static org.assertj.core.api.Assertions.assertThat;

import coterie.cluster.api.Failure;
import coterie.cluster.api.GetRequest;
import coterie.cluster.api.ReadOutcome;
import coterie.cluster.bucket.BucketProperties;
import coterie.cluster.bucket.Quorum;
import coterie.cluster.message.PeerReply;
import coterie.cluster.message.PeerReply.Reason;
import coterie.cluster.metadata.ClusterVersion;
import coterie.cluster.metadata.Command;
import coterie.cluster.shard.Claim;
import coterie.cluster.shard.ReplicaTrust;
import coterie.features.scan.KeyListings;
import coterie.features.scan.ListPartitions;
import coterie.features.scan.PartitionPage;
import coterie.node.testkit.ScriptedCluster;
import coterie.replication.LoneShard;
import coterie.replication.replica.CorruptRecords;
import coterie.ring.Epoch;
import coterie.ring.PartitionId;
import coterie.ring.Replicas;
import coterie.storage.PendingRepairChange;
import coterie.storage.row.LossMarker;
import java.util.ArrayList;
import java.util.List;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** Tests what the markers of an old release mean while the metadata log does not know of them. */
class LegacyLostRangesTest {
    private final LoneShard n1 = new LoneShard(4, ClusterVersion.PREVIOUS);
    private final PartitionId partition = n1.partitionOf(n1.keyAt(0));
    private final CorruptRecords tracker = n1.fixture.n1().corruptRecords();
    private final ReplicaTrust trust = n1.context.trust();

    private void review(LossMarker... newMarkers) {
        Stream.of(newMarkers).forEach(marker -> n1.mark(marker.in(partition)));
        trust.review(() -> {});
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

    @ParameterizedTest
    @CsvSource({"ALL_COPIES, DATA_LOST", "LOCAL_COPIES, STORAGE_FAILED"})
    void damagedOrLostRangeIsNotListed(LossMarker marker, Reason reason) {
        review(marker);
        Epoch epoch = n1.context.epoch();

        var start = new ListPartitions.Start(partition, null);
        List<PeerReply> replies = new ArrayList<>();
        new KeyListings(
                        n1.context,
                        new ListPartitions(1, epoch, false, "b", new byte[0], 1, List.of(start)),
                        1)
                .serve(replies::add);
        n1.settle();

        assertThat(((ListPartitions.Pages) replies.getFirst()).pages())
                .containsExactly(PartitionPage.rejected(reason));
    }

    @Test
    void markersAreClearedWhereThisShardHadNothingToLose() {
        PartitionId asFourth = n1.partitionOf(n1.keyAt(3));
        List.of(SINGLE_COPIES.in(asFourth), LOCAL_COPIES.in(PartitionId.of(99))).forEach(n1::mark);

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
    void lossCoversOnlyTheBucketsUpToItsN() {
        setBucketN(2);
        n1.mark(LossMarker.upTo(2, partition));

        review();

        assertThat(trust.claimFor(partition, "n2")).isEqualTo(Claim.LOST);
        assertThat(trust.claimFor(partition, "b")).isEqualTo(Claim.COMPLETE);
        assertThat(tracker.losses().partitions()).containsExactly(partition.value());
        assertThat(tracker.hasUnsharedLoss("n2")).isTrue();
        assertThat(tracker.hasUnsharedLoss("b")).isFalse();
    }

    @Test
    void lostRangeIsNeitherComparedNorHandedOver() {
        n1.mark(LossMarker.upTo(2, partition));

        assertThat(trust.mayBeCompared(partition)).isFalse();
        assertThat(tracker.hasUnsharedLoss(partition)).isTrue();
    }

    @Test
    void lostRangeStaysLostAfterAnotherSalvage() {
        n1.mark(LossMarker.upTo(Replicas.MAX_COUNT, partition));

        review(LOCAL_COPIES);

        assertThat(trust.claimFor(partition, "b")).isEqualTo(Claim.LOST);
    }

    @Test
    void onlyCopiesAreLostWhileTheOtherDamageIsUndecided() {
        review(LOCAL_COPIES, SINGLE_COPIES);

        assertThat(trust.claimFor(partition, "b")).isEqualTo(Claim.UNDECIDED);
        assertThat(trust.evidenceFor(partition, "b", 1, 1).claim()).isEqualTo(Claim.LOST);
    }

    @Test
    void droppedBucketIsExcludedOnlyFromEarlierLosses() {
        n1.mark(ALL_COPIES.in(partition));
        n1.mark(LossMarker.excluding("b", partition));

        review();
        assertThat(trust.claimFor(partition, "b")).isEqualTo(Claim.COMPLETE);
        assertThat(trust.claimFor(partition, "other")).isEqualTo(Claim.LOST);

        review(ALL_COPIES);
        assertThat(trust.claimFor(partition, "b")).isEqualTo(Claim.LOST);
    }

    @Test
    void lossOfUnknownSizeBecomesDamageAndALossOfTheLowestN() {
        setBucketN(2);

        review(ALL_COPIES);

        assertThat(n1.pendingRepairs())
                .containsExactlyInAnyOrder(
                        LOCAL_COPIES.in(partition), LossMarker.upTo(2, partition));
        assertThat(trust.claimFor(partition, "b")).isEqualTo(Claim.UNDECIDED);
    }

    @Test
    void rangeOfASingleNodeIsLostAtOnce() {
        ScriptedCluster cluster = new ScriptedCluster(1, 8, ClusterVersion.PREVIOUS);
        cluster.setCanCommit(false);
        cluster.advanceMillis(100);
        cluster.engine("n1")
                .updatePendingRepairs(
                        new PendingRepairChange.MarkPending(LOCAL_COPIES.in(partition)), () -> {});
        cluster.advanceMillis(100);
        List<ReadOutcome> reads = new ArrayList<>();

        cluster.node("n1")
                .ordinaryKeys()
                .get(
                        new GetRequest(
                                n1.keyAt(0), null, 1, null, Quorum.Kind.SLOPPY, 1_000_000_000L),
                        reads::add);
        cluster.advanceMillis(5_000);

        assertThat(reads.getFirst())
                .matches(read ->
                        read instanceof Failure.QuorumNotMet failure && failure.hasLostData());
        assertThat(cluster.node("n1").repair().scrubStatus().lost().partitions())
                .containsExactly(partition.value());
    }
}
