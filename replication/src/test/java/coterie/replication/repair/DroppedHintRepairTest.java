package coterie.replication.repair;

import static coterie.replication.ShardFixture.N2;
import static coterie.replication.ShardFixture.siblingsWithCounter;
import static org.assertj.core.api.Assertions.assertThat;

import coterie.cluster.message.PeerReply;
import coterie.replication.LoneShard;
import coterie.replication.ShardFixture;
import coterie.replication.repair.RepairRequest.VerifiedWithAll;
import coterie.replication.replica.CorruptRecords;
import coterie.ring.Key;
import coterie.ring.NodeId;
import coterie.ring.PartitionId;
import coterie.storage.row.LossMarker;
import coterie.storage.row.PendingRepair;
import coterie.storage.row.ReplicatedRecord;
import coterie.storage.update.Slot;
import coterie.storage.update.StoreHint;
import java.util.List;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.EnumSource;
import org.junit.jupiter.params.provider.ValueSource;

/** Tests which evidence ends the repair of a replica whose hint was dropped. */
class DroppedHintRepairTest {

    private static final Key KEY = ShardFixture.key(0);

    private final LoneShard n1 = new LoneShard(3);
    private final PartitionId partition = n1.partitionOf(KEY);
    private final PendingRepair pending =
            new PendingRepair(partition, N2, PendingRepair.Reason.MISSED_HINT);
    private final DroppedHintRepair repair = new DroppedHintRepair(n1.context);

    @BeforeEach
    void dropAHint() {
        n1.mark(pending);
    }

    private void storeHint(String target) {
        n1.update(
                new Slot.Hint(new NodeId(target), KEY),
                new StoreHint(new ReplicatedRecord(siblingsWithCounter(1), 3), true));
    }

    private void assertPendingUntilVerifiedAgain() {
        assertThat(n1.pendingRepairs()).contains(pending);
        repair.checkPendingRepairs();
        n1.replyVerified(N2, true);
        assertThat(n1.pendingRepairs()).isEmpty();
    }

    @ParameterizedTest
    @EnumSource
    void rejectionVerifiesNothing(PeerReply.Reason reason) {
        repair.checkPendingRepairs();
        n1.reject(N2, reason);

        assertPendingUntilVerifiedAgain();
    }

    @Test
    void targetMustHaveBeenComparedSinceTheHintsWereGoneEvenIfItsClockIsSlow() {
        repair.checkPendingRepairs();
        n1.fixture.advanceMillis(960);
        n1.replyVerified(N2, false);

        assertPendingUntilVerifiedAgain();
        assertThat(n1.sent(VerifiedWithAll.class))
                .extracting(VerifiedWithAll::withinMillis)
                .containsExactly(0, 980);
    }

    @ParameterizedTest
    @ValueSource(strings = {"dropped hint", "ring change", "corrupt record"})
    void verificationIsOutdatedByALater(String event) {
        repair.checkPendingRepairs();
        switch (event) {
            case "dropped hint" -> dropAHint();
            case "ring change" -> repair.onRingChanged();
            default -> new CorruptRecords(n1.context, repair::onCorruptRecord).recoverRecord(KEY);
        }
        n1.replyVerified(N2, true);

        assertPendingUntilVerifiedAgain();
        assertThat(n1.sent(VerifiedWithAll.class).getLast().withinMillis()).isZero();
    }

    @Test
    void lateReplyDoesNotCountForARestartedProcedure() {
        repair.checkPendingRepairs();
        n1.settle();
        repair.onCorruptRecord(partition);
        repair.checkPendingRepairs();
        VerifiedWithAll first = n1.sent(VerifiedWithAll.class).getFirst();
        n1.shard.context().onReply(N2, new RepairReply.Verified(first.id(), first.epoch(), true));
        n1.settle();

        assertPendingUntilVerifiedAgain();
    }

    @ParameterizedTest
    @CsvSource({"n2, 1", "n3, 0", "former-member, 0"})
    void targetIsNotQueriedWhileAHintForAnotherNodeMayHoldTheWrite(String hinted, int queries) {
        storeHint(hinted);
        repair.checkPendingRepairs();

        assertThat(n1.sent(VerifiedWithAll.class)).hasSize(queries);
    }

    @Test
    void laterHintMattersOnlyToALaterDrop() {
        repair.checkPendingRepairs();
        storeHint("n3");
        repair.checkPendingRepairs();
        dropAHint();
        repair.checkPendingRepairs();

        assertThat(n1.sent(VerifiedWithAll.class)).hasSize(2);
    }

    @Test
    void formerReplicaNeedsNoRepairButOtherKindsOfRowsStay() {
        n1.clear(pending);
        List<PendingRepair> others =
                List.of(
                        new PendingRepair(partition, N2, PendingRepair.Reason.POSSIBLE_DATA_LOSS),
                        PendingRepair.withUnknownPeer(partition),
                        LossMarker.KEYS.in(partition));
        others.forEach(n1::mark);
        n1.mark(new PendingRepair(partition, new NodeId("former-member"), pending.reason()));
        repair.checkPendingRepairs();
        n1.settle();

        assertThat(n1.pendingRepairs()).isEqualTo(others);
        assertThat(n1.sent(VerifiedWithAll.class)).isEmpty();
    }

    @Test
    void queriesAreLimitedAndAFailureFreesItsSlot() {
        for (int i = 0; i <= DroppedHintRepair.MAX_REQUESTS; i++) {
            repair.checkPendingRepairs();
        }
        assertThat(n1.sent(VerifiedWithAll.class)).hasSize(DroppedHintRepair.MAX_REQUESTS);

        n1.reject(N2, PeerReply.Reason.OVERLOADED);
        assertThat(n1.sent(VerifiedWithAll.class)).hasSize(DroppedHintRepair.MAX_REQUESTS + 1);
    }
}
