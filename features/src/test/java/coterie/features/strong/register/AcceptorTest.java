package coterie.features.strong.register;

import static org.assertj.core.api.Assertions.assertThat;

import coterie.cluster.register.Ballot;
import coterie.cluster.register.PartitionState;
import coterie.cluster.register.PartitionState.ReplicaRole;
import coterie.cluster.register.Register;
import coterie.cluster.register.Register.VoteIntegrity;
import coterie.cluster.register.RegisterState;
import coterie.cluster.register.Version;
import coterie.features.strong.register.AcceptorReply.Confirmation;
import coterie.features.strong.register.AcceptorReply.CurrentState;
import coterie.features.strong.register.AcceptorReply.Refused;
import coterie.features.strong.register.AcceptorReply.Voted;
import coterie.features.strong.register.AcceptorRequest.Accept;
import coterie.features.strong.register.AcceptorRequest.CheckTombstone;
import coterie.features.strong.register.AcceptorRequest.Copy;
import coterie.features.strong.register.AcceptorRequest.Prepare;
import coterie.features.strong.register.AcceptorRequest.PurgeTombstone;
import coterie.storage.version.Content;
import coterie.storage.version.Tombstone;
import coterie.storage.version.Value;
import org.junit.jupiter.api.Test;

class AcceptorTest {

    private static final PartitionState COMPLETE = PartitionState.initial(1, ReplicaRole.CURRENT);
    private static final PartitionState INCOMING = PartitionState.initial(1, ReplicaRole.INCOMING);
    private static final RegisterState VALUE = written(new Content("t", new byte[] {1}));
    private static final RegisterState TOMBSTONE = written(Tombstone.TOMBSTONE);
    private static final Confirmation YES = new Confirmation(true);
    private static final Confirmation NO = new Confirmation(false);

    private final Acceptor acceptor = new Acceptor(COMPLETE, null, true);

    private static RegisterState written(Value value) {
        return RegisterState.absent(Ballot.NONE).withWrite(new Version(1, 1), value, ballot(1));
    }

    private static Ballot ballot(long round) {
        return new Ballot(1, round, 1);
    }

    private static Accept accept(long round, RegisterState state) {
        return new Accept(ballot(round), state, ballot(round + 1));
    }

    private static CurrentState read(Acceptor acceptor) {
        return (CurrentState) acceptor.handle(AcceptorRequest.Read.READ);
    }

    private static Acceptor withTombstone(PartitionState partition, VoteIntegrity integrity) {
        return new Acceptor(
                partition, new Register(1, ballot(2), ballot(1), true, integrity, TOMBSTONE), true);
    }

    @Test
    void promiseRejectsLowerBallotsAndIsGivenOnlyOnce() {
        assertThat(acceptor.handle(new Prepare(ballot(5)))).isInstanceOf(CurrentState.class);

        assertThat(acceptor.handle(new Prepare(ballot(5)))).isEqualTo(new Refused(ballot(5)));
        assertThat(acceptor.handle(accept(4, VALUE))).isEqualTo(new Refused(ballot(5)));
        assertThat(acceptor.handle(accept(5, VALUE))).isEqualTo(new Voted(true));
        assertThat(acceptor.handle(new Prepare(ballot(6)))).isEqualTo(new Refused(ballot(6)));
        assertThat(acceptor.handle(new Prepare(ballot(7))))
                .isEqualTo(new CurrentState(ballot(5), true, true, VALUE));
    }

    @Test
    void repeatedVoteIsConfirmedWithoutLoweringALaterPromise() {
        acceptor.handle(accept(1, VALUE));
        acceptor.handle(new Prepare(ballot(9)));

        assertThat(acceptor.handle(accept(1, VALUE))).isEqualTo(new Voted(false));
        assertThat(acceptor.handle(accept(8, TOMBSTONE))).isEqualTo(new Refused(ballot(9)));
    }

    @Test
    void copyIsStoredDespiteAPromiseButIsNotAVote() {
        acceptor.handle(new Prepare(ballot(9)));

        assertThat(acceptor.handle(new Copy(ballot(3), VALUE))).isEqualTo(YES);
        assertThat(acceptor.handle(accept(3, VALUE))).isEqualTo(new Refused(ballot(9)));
        assertThat(acceptor.handle(new Copy(ballot(2), TOMBSTONE))).isEqualTo(NO);
        assertThat(read(acceptor)).isEqualTo(new CurrentState(ballot(3), false, true, VALUE));
    }

    @Test
    void readWithoutTheValueKeepsTheVote() {
        acceptor.handle(accept(1, VALUE));

        assertThat(acceptor.handle(AcceptorRequest.Read.WITHOUT_VALUE))
                .isEqualTo(new CurrentState(ballot(1), true, true, VALUE.withoutValues()));
    }

    @Test
    void onlyACompleteReplicaVouchesForAnUnwrittenKey() {
        RegisterState absent = RegisterState.absent(COMPLETE.promiseFloor());
        Acceptor incoming = new Acceptor(INCOMING, null, false);
        incoming.handle(new Prepare(ballot(1)));

        assertThat(read(acceptor)).isEqualTo(new CurrentState(Ballot.NONE, true, true, absent));
        assertThat(read(incoming)).isEqualTo(new CurrentState(Ballot.NONE, false, false, absent));
        assertThat(read(new Acceptor(COMPLETE, incoming.register(), true)))
                .isEqualTo(read(acceptor));
    }

    @Test
    void registerFromAnEarlierTimeAsReplicaIsIgnored() {
        acceptor.handle(accept(1, VALUE));
        PartitionState regained = COMPLETE.advanceTo(3, ReplicaRole.INCOMING, false);

        assertThat(new Acceptor(regained, acceptor.register(), true).register()).isNull();
    }

    @Test
    void corruptRegisterKeepsEveryPromiseAndCountsAgainAfterAVote() {
        acceptor.handle(new Prepare(ballot(5)));
        Acceptor corrupt = Acceptor.forCorruptRegister(acceptor.partition(), true);
        long above = acceptor.partition().promiseCeiling().round() + 1;

        assertThat(read(corrupt).isComplete()).isFalse();
        assertThat(corrupt.handle(accept(4, VALUE))).isInstanceOf(Refused.class);
        assertThat(corrupt.handle(new Copy(ballot(4), VALUE))).isEqualTo(NO);
        assertThat(corrupt.handle(accept(above, VALUE))).isEqualTo(new Voted(true));
        assertThat(read(corrupt)).isEqualTo(new CurrentState(ballot(above), true, true, VALUE));
    }

    @Test
    void salvageReplacesOnlyACorruptRegister() {
        Acceptor corrupt = Acceptor.forCorruptRegister(COMPLETE, true);
        acceptor.handle(accept(1, TOMBSTONE));

        corrupt.salvage(new Copy(ballot(3), VALUE));
        acceptor.salvage(new Copy(ballot(3), VALUE));

        assertThat(read(corrupt)).isEqualTo(new CurrentState(ballot(3), false, true, VALUE));
        assertThat(read(acceptor).state()).isEqualTo(TOMBSTONE);
    }

    @Test
    void purgedKeyKeepsItsPromiseAndIsNotRevivedByAnOldCopy() {
        acceptor.handle(accept(5, TOMBSTONE));

        assertThat(acceptor.handle(new CheckTombstone(ballot(5)))).isEqualTo(YES);
        assertThat(acceptor.handle(new PurgeTombstone(ballot(5)))).isEqualTo(YES);

        Ballot floor = acceptor.partition().promiseFloor();
        assertThat(floor.isAbove(ballot(6))).isTrue();
        assertThat(acceptor.handle(new Accept(floor, VALUE, ballot(9))))
                .isEqualTo(new Refused(floor));
        assertThat(acceptor.handle(new Copy(ballot(4), VALUE))).isEqualTo(NO);
        assertThat(acceptor.register()).isNull();
    }

    @Test
    void oldCopyIsStoredWhereTheKeyCannotHaveBeenPurged() {
        PartitionState purged = COMPLETE.withFloorAbove(ballot(6));
        Copy old = new Copy(ballot(4), VALUE);

        assertThat(new Acceptor(purged, null, false).handle(old)).isEqualTo(YES);
        assertThat(new Acceptor(INCOMING.withFloorAbove(ballot(6)), null, true).handle(old))
                .isEqualTo(YES);
        assertThat(withTombstone(purged, VoteIntegrity.COMPLETE).handle(old)).isEqualTo(YES);
    }

    @Test
    void onlyATombstoneOfTheNamedBallotIsConfirmedOrPurged() {
        assertNotPurged(acceptor, Ballot.NONE);
        assertNotPurged(withTombstone(COMPLETE, VoteIntegrity.COMPLETE), ballot(2));
        assertNotPurged(withTombstone(COMPLETE, VoteIntegrity.CORRUPT), ballot(1));
        acceptor.handle(accept(1, VALUE));
        assertNotPurged(acceptor, ballot(1));
    }

    private static void assertNotPurged(Acceptor acceptor, Ballot ballot) {
        Register before = acceptor.register();
        assertThat(acceptor.handle(new CheckTombstone(ballot))).isEqualTo(NO);
        assertThat(acceptor.handle(new PurgeTombstone(ballot))).isEqualTo(NO);
        assertThat(acceptor.register()).isEqualTo(before);
    }

    @Test
    void tombstoneIsNotConfirmedByACopyOrAnIncompleteReplica() {
        CheckTombstone check = new CheckTombstone(ballot(1));
        acceptor.handle(new Copy(ballot(1), TOMBSTONE));

        assertThat(acceptor.handle(check)).isEqualTo(NO);
        assertThat(withTombstone(INCOMING, VoteIntegrity.COMPLETE).handle(check)).isEqualTo(NO);
    }
}
