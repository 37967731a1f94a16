package coterie.replication.repair;

import static coterie.replication.ShardFixture.N2;
import static coterie.replication.ShardFixture.siblingsWithCounter;
import static org.assertj.core.api.Assertions.assertThat;

import coterie.cluster.environment.Event;
import coterie.cluster.message.PeerReply;
import coterie.cluster.message.PeerReply.Reason;
import coterie.replication.ShardFixture;
import coterie.replication.repair.RepairSession.Outcome;
import coterie.replication.replica.ReadReply;
import coterie.ring.Key;
import coterie.ring.PartitionId;
import coterie.storage.row.ReplicatedRecord;
import coterie.storage.update.Merge;
import coterie.storage.version.Actor;
import coterie.storage.version.CausalContext;
import coterie.storage.version.Dot;
import coterie.storage.version.Sibling;
import coterie.storage.version.Siblings;
import coterie.storage.version.Tombstone;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;
import org.junit.jupiter.params.provider.ValueSource;

/** Tests that one failed step keeps a session from verifying its partition, whatever follows. */
class RepairOutcomeTest {

    private final ShardFixture fixture = new ShardFixture(2, 8);
    private final PartitionId partition = fixture.ring().partitioner().of(ShardFixture.key(0));
    private final List<Key> keys = fixture.keysOf(partition, 3);
    private int replies;

    /** The equal key in the middle splits the differences into two searches and two batches. */
    @BeforeEach
    void storeConcurrentValuesOfTheFirstAndLastKey() {
        fixture.storeAll(fixture.n1(), keys);
        fixture.store(fixture.n2(), keys.get(1), siblingsWithCounter(2));
        Siblings concurrent =
                Siblings.NONE.write(
                        CausalContext.EMPTY,
                        new Sibling(new Dot(new Actor(4, 1), 1), 1, Tombstone.TOMBSTONE));
        fixture.store(fixture.n2(), keys.getFirst(), concurrent);
        fixture.store(fixture.n2(), keys.getLast(), concurrent);
    }

    private void reject(Class<? extends PeerReply> kind, int number, Reason reason) {
        fixture.rewriteMessagesFromN2(message ->
                message instanceof PeerReply reply && kind.isInstance(reply) && ++replies == number
                        ? new PeerReply.Refused(reply.id(), reply.epoch(), reason)
                        : message);
    }

    private RepairSession.Result repair() {
        List<RepairSession.Result> results = new ArrayList<>();
        new RepairSession(
                        fixture.n1().newRepairContext(),
                        fixture.commonRecords(partition),
                        RepairSession.Admission.UNLIMITED,
                        results::add)
                .start();
        fixture.advanceMillis(30_000);
        assertThat(results).hasSize(1);
        return results.getFirst();
    }

    private void assertOneKeyIsLeftToTheNextSession() {
        RepairSession.Result result = repair();
        assertThat(result.repairedCount()).isOne();
        assertThat(result.outcome()).isEqualTo(Outcome.DIFFERENT);
        assertThat(repair().outcome()).isEqualTo(Outcome.VERIFIED);
    }

    @ParameterizedTest
    @EnumSource
    void rejectedWriteIsNotHiddenByALaterBatch(Reason reason) {
        reject(PeerReply.Stored.class, 1, reason);

        assertOneKeyIsLeftToTheNextSession();
    }

    @Test
    void rejectedReadIsNotHiddenByALaterBatch() {
        reject(ReadReply.class, 1, Reason.STORAGE_FAILED);

        assertOneKeyIsLeftToTheNextSession();
    }

    @Test
    void failedLocalCommitIsNotHiddenByALaterBatch() {
        fixture.diskOfN1().failSyncs(1);

        assertOneKeyIsLeftToTheNextSession();
    }

    @Test
    void unacknowledgedWriteIsNotHiddenByALaterBatch() {
        fixture.rewriteMessagesFromN2(
                message -> message instanceof PeerReply.Stored && ++replies == 1 ? null : message);

        assertOneKeyIsLeftToTheNextSession();
    }

    @Test
    void ringChangeFailsTheKeyThatIsBeingRepaired() {
        fixture.rewriteMessagesFromN2(message -> {
            if (message instanceof ReadReply && ++replies == 1) {
                fixture.n1().context().activeOperations().onRingChanged();
            }
            return message;
        });

        assertOneKeyIsLeftToTheNextSession();
    }

    @ParameterizedTest
    @ValueSource(ints = {1, 2, 3, 4})
    void rejectedListingIsNotHiddenByAnotherSearch(int number) {
        reject(RepairReply.Versions.class, number, Reason.OVERLOADED);

        assertThat(repair().outcome()).isEqualTo(Outcome.NOT_COMPARABLE);
    }

    @ParameterizedTest
    @ValueSource(strings = {"readTreeNode", "Scan"})
    void overloadedLocalStorageVerifiesNothing(String rejectedCall) {
        fixture.setEngineCallFilter(call -> !call.equals(rejectedCall));

        assertThat(repair().outcome()).isEqualTo(Outcome.NOT_COMPARABLE);
    }

    @Test
    void sessionDoesNotVouchForAWriteThatArrivesWhileItRuns() {
        long commit = fixture.n1().engine().lastCommitNumber();
        long startNanos = fixture.nowNanos();
        Merge write = new Merge(new ReplicatedRecord(siblingsWithCounter(9), 3), false);
        fixture.n1()
                .context()
                .environment()
                .schedule(
                        RepairSession.RECHECK_DELAY_NANOS / 2,
                        () -> fixture.n1().engine().update(keys.get(1), write, _ -> {}));

        assertThat(repair())
                .isEqualTo(new RepairSession.Result(Outcome.VERIFIED, commit, startNanos, 2, 0));
    }

    @Test
    void largerReplicaCountIsRepairedToo() {
        fixture.n2()
                .engine()
                .update(
                        keys.get(1),
                        new Merge(new ReplicatedRecord(siblingsWithCounter(2), 5), false),
                        _ -> {});
        fixture.advanceMillis(20);

        assertThat(repair().repairedCount()).isEqualTo(3);
        assertThat(repair().repairedCount()).isZero();
    }

    @Test
    void keyRepairStartsTheRecoveryOfACorruptRecord() {
        fixture.restartN1();
        assertThat(fixture.diskOfN1().corrupt(partition, keys.get(1))).isTrue();
        new KeyRepair(fixture.n1().newRepairContext(), keys.get(1), N2, _ -> {}).start();
        fixture.advanceMillis(100);

        assertThat(fixture.count(Event.KEY_VERIFIED)).isOne();
    }
}
