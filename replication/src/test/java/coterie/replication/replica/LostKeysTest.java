package coterie.replication.replica;

import static coterie.replication.ShardFixture.N2;
import static coterie.replication.ShardFixture.siblingsWithCounter;
import static org.assertj.core.api.Assertions.assertThat;

import coterie.cluster.environment.Event;
import coterie.cluster.message.PeerReply;
import coterie.cluster.status.Losses;
import coterie.replication.LoneShard;
import coterie.replication.ShardFixture;
import coterie.replication.repair.RepairRequest;
import coterie.ring.Key;
import coterie.ring.NodeId;
import coterie.ring.PartitionId;
import coterie.storage.row.LossMarker;
import coterie.storage.row.PendingRepair;
import coterie.storage.row.RecordLookup;
import coterie.storage.row.ReplicatedRecord;
import coterie.storage.row.StoredRecord;
import coterie.storage.version.Siblings;
import java.util.List;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;

/** Tests when a corrupt record counts as recovered or lost, and how long its loss is remembered. */
class LostKeysTest {

    private static final NodeId N3 = new NodeId("n3");
    private static final Key KEY = ShardFixture.key(0);

    private final LoneShard n1 = new LoneShard(3);
    private final PartitionId partition = n1.partitionOf(KEY);
    private final PendingRepair marker = LossMarker.KEYS.in(partition);
    private CorruptRecords tracker = n1.fixture.n1().corruptRecords();

    @BeforeEach
    void findACorruptRecord() {
        n1.store(KEY, siblingsWithCounter(1));
        n1.corrupt(KEY);
        assertThat(countsForReads()).isFalse();
        n1.settle();
    }

    private boolean countsForReads() {
        return tracker.checkRecord(KEY, n1.read(KEY));
    }

    private void reply(NodeId peer, Siblings siblings, boolean isVerified) {
        n1.reply(
                peer,
                (id, epoch) ->
                        new ReadReply(
                                id,
                                epoch,
                                new ReplicatedRecord(siblings, 3),
                                isVerified,
                                false,
                                false,
                                false));
    }

    private void noPeerHasTheKey() {
        List.of(N2, N3).forEach(peer -> reply(peer, Siblings.NONE, true));
    }

    private void awaitRetry() {
        n1.fixture.advanceMillis(1_000);
    }

    private void review() {
        n1.context.trust().review(() -> {});
        tracker.review();
        n1.settle();
    }

    private void assertUndecided() {
        assertThat(n1.read(KEY).verified()).isFalse();
        assertThat(tracker.isKnownLost(KEY)).isFalse();
    }

    @ParameterizedTest
    @EnumSource
    void recoveryNeedsEveryReplicaAndIsRetriedAfterARejection(PeerReply.Reason reason) {
        n1.reject(N2, reason);
        reply(N3, siblingsWithCounter(1), true);
        assertUndecided();

        awaitRetry();
        reply(N2, siblingsWithCounter(2), true);
        reply(N3, Siblings.NONE, true);
        assertThat(n1.read(KEY))
                .isEqualTo(
                        new RecordLookup.Found(
                                new StoredRecord(siblingsWithCounter(2), 3, null, true)));
    }

    @Test
    void unverifiedRepliesCountOnlyWhenTwoRoundsAreEqual() {
        for (Siblings siblings :
                List.of(Siblings.NONE, siblingsWithCounter(1), siblingsWithCounter(1))) {
            assertUndecided();
            reply(N2, siblings, false);
            reply(N3, Siblings.NONE, true);
        }

        assertThat(n1.read(KEY).verified()).isTrue();
    }

    @Test
    void recoveryThatIsNotStoredVerifiesNothing() {
        n1.failNextCommit();
        List.of(N2, N3).forEach(peer -> reply(peer, siblingsWithCounter(1), true));

        assertUndecided();
        assertThat(n1.fixture.count(Event.KEY_VERIFIED)).isZero();
    }

    @Test
    void keyThatIsWrittenDuringItsRecoveryIsNotLost() {
        n1.store(KEY, siblingsWithCounter(2));
        noPeerHasTheKey();

        assertThat(n1.read(KEY).verified()).isTrue();
        assertThat(tracker.losses()).isEqualTo(Losses.NONE);
    }

    @Test
    void keyThatThisRunHasLostNeverHoldsUpItsPartition() {
        assertThat(tracker.hasUnsharedLoss(partition)).isFalse();

        noPeerHasTheKey();

        assertThat(n1.pendingRepairs()).containsExactly(marker);
        assertThat(tracker.hasUnsharedLoss(partition)).isFalse();
    }

    @Test
    void lostKeyCountsForReadsUntilItIsCorruptAgain() {
        noPeerHasTheKey();
        assertThat(countsForReads()).isTrue();

        assertThat(tracker.checkRecord(KEY, RecordLookup.Corrupt.CORRUPT)).isFalse();
    }

    @Test
    void markerIsWrittenAgainAfterAFailedCommit() {
        n1.failNextCommit();
        noPeerHasTheKey();
        awaitRetry();
        assertThat(n1.pendingRepairs()).isEmpty();

        review();
        assertThat(n1.pendingRepairs()).containsExactly(marker);
    }

    @Test
    void nextRunKnowsTheLossFromItsMarkerAndAsksTheReplicasAgain() {
        noPeerHasTheKey();
        tracker = n1.fixture.n1().corruptRecords();
        assertThat(tracker.losses().keyCount()).isOne();
        assertThat(tracker.hasUnsharedLoss(partition)).isTrue();

        review();
        assertThat(tracker.isKnownLost(KEY)).isFalse();
        assertThat(tracker.losses().keys()).isEmpty();
        assertThat(tracker.losses().unconfirmedKeys()).containsExactly(KEY.toString());
        assertThat(tracker.losses().keyCount()).isOne();
        assertThat(n1.pendingRepairs()).containsExactly(marker);

        reply(N2, siblingsWithCounter(1), true);
        reply(N3, Siblings.NONE, true);
        assertThat(tracker.losses().unconfirmedKeys()).isEmpty();
        assertThat(tracker.losses().keys()).isEmpty();
        review();
        assertThat(n1.pendingRepairs()).isEmpty();
    }

    @Test
    void keyIsListedAsUnconfirmedUntilEveryReplicaHasResponded() {
        noPeerHasTheKey();
        tracker = n1.fixture.n1().corruptRecords();
        review();

        reply(N2, Siblings.NONE, true);
        assertThat(tracker.losses().unconfirmedKeys()).containsExactly(KEY.toString());

        reply(N3, Siblings.NONE, true);
        assertThat(tracker.losses().unconfirmedKeys()).isEmpty();
        assertThat(tracker.losses().keys()).containsExactly(KEY.toString());
    }

    @Test
    void keyThatAScanHasFoundIsNoLongerReportedOnceItHasAValue() {
        noPeerHasTheKey();
        tracker = n1.fixture.n1().corruptRecords();
        review();

        n1.store(KEY, siblingsWithCounter(2));
        review();

        assertThat(tracker.losses().keys()).isEmpty();
        assertThat(tracker.unrepairedCount()).isOne();
    }

    @Test
    void lostKeyThatIsWrittenIsVerifiedWithoutAnyPeer() {
        noPeerHasTheKey();
        awaitRetry();
        review();
        assertThat(n1.fixture.sentTo(N2, ReplicaRead.class)).hasSize(1);

        n1.store(KEY, siblingsWithCounter(2));
        review();

        assertThat(n1.read(KEY).verified()).isTrue();
    }

    @Test
    void markerStaysIfOneAcceptanceFailsAndTheNextSucceeds() {
        noPeerHasTheKey();
        Key other = n1.keyWhere(key -> !key.equals(KEY) && n1.partitionOf(key).equals(partition));
        n1.store(other, siblingsWithCounter(1));
        n1.corrupt(other);
        tracker.recoverRecord(other);
        n1.settle();
        noPeerHasTheKey();

        n1.failNextCommit();
        tracker.acceptLoss();
        n1.settle();
        assertThat(tracker.losses().keys()).hasSize(1);
        assertThat(n1.pendingRepairs()).containsExactly(marker);

        tracker.acceptLoss();
        n1.settle();
        assertThat(tracker.losses()).isEqualTo(Losses.NONE);
    }

    @Test
    void scanDoesNotClearAMarkerThatIsNewerThanItself() {
        noPeerHasTheKey();
        tracker.acceptLoss();
        n1.fixture.setEngineCallFilter(call -> !call.equals("Scan")); // holds up the next scan
        n1.mark(marker);

        assertThat(n1.pendingRepairs()).containsExactly(marker);
    }

    @Test
    void silentReplicaDelaysTheRecoveryUntilItResponds() {
        reply(N2, siblingsWithCounter(1), true);
        n1.fixture.advanceMillis(RecordRecovery.TIMEOUT_NANOS / 1_000_000);
        reply(N3, Siblings.NONE, true);
        assertUndecided();
        assertThat(tracker.unrepairedCount()).isOne();

        awaitRetry();
        List.of(N2, N3).forEach(peer -> reply(peer, siblingsWithCounter(1), true));

        awaitRetry();
        assertThat(tracker.unrepairedCount()).isZero();
    }

    /** Every new cluster migrates, and a refused comparison would delay its start by seconds. */
    @Test
    void onlyAShardWithRecordsWaitsForTheSearchAfterAMigration() {
        CorruptRecords empty = new LoneShard(3).fixture.n1().corruptRecords();
        n1.store(KEY, siblingsWithCounter(1));

        empty.searchForOldLostKeys(List.of(partition));
        tracker.searchForOldLostKeys(List.of(partition));

        assertThat(empty.mayHideLostKeys(partition)).isFalse();
        assertThat(tracker.mayHideLostKeys(partition)).isTrue();
    }

    @Test
    void lostKeyOfAnOldReleaseHoldsUpItsPartitionUntilItIsConverted() {
        Key old = n1.keyWhere(key -> !n1.partitionOf(key).equals(partition));
        PartitionId oldPartition = n1.partitionOf(old);
        n1.store(old, siblingsWithCounter(1));
        n1.corrupt(old);
        n1.store(old, Siblings.NONE);
        n1.mark(LossMarker.KEYS.in(oldPartition));
        assertThat(n1.read(old).siblings()).isEqualTo(Siblings.NONE);

        assertThat(tracker.hasUnsharedLoss(oldPartition)).isTrue();
        assertThat(tracker.hasUnsharedLoss(old.bucket())).isTrue();
        assertThat(requestTreeRoot(oldPartition))
                .isEqualTo(
                        new PeerReply.Refused(1, n1.context.epoch(), PeerReply.Reason.DATA_LOST));

        review();
        assertThat(n1.read(old).siblings()).isEqualTo(Siblings.LOST);
        assertThat(tracker.hasUnsharedLoss(oldPartition)).isFalse();
        assertThat(tracker.hasUnsharedLoss(old.bucket())).isFalse();
    }

    private PeerReply requestTreeRoot(PartitionId of) {
        int minN = n1.context.placement().sharedMinReplicaCounts(of, N2).first();
        return n1.serve(new RepairRequest.TreeNode(1, n1.context.epoch(), of, minN, 0, 0));
    }
}
