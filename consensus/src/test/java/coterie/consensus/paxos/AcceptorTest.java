package coterie.consensus.paxos;

import static coterie.consensus.paxos.SingleNodeFixture.INCARNATION;
import static coterie.consensus.paxos.SingleNodeFixture.N2;
import static coterie.consensus.paxos.SingleNodeFixture.N3;
import static coterie.consensus.paxos.SingleNodeFixture.command;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import coterie.consensus.Effects;
import coterie.consensus.Entry;
import coterie.consensus.Generation;
import coterie.consensus.LogMessage;
import coterie.consensus.LogSlot;
import coterie.consensus.paxos.PaxosMessage.Accept;
import coterie.consensus.paxos.PaxosMessage.Accepted;
import coterie.consensus.paxos.PaxosMessage.Prepare;
import coterie.consensus.paxos.PaxosMessage.Promise;
import coterie.consensus.paxos.PaxosMessage.Refuse;
import coterie.ring.property.Gen;
import coterie.ring.property.Property;
import java.util.List;
import org.junit.jupiter.api.Test;

class AcceptorTest {

    private static final Generation GENERATION = Generation.FIRST;
    private static final LogSlot SLOT = LogSlot.FIRST;
    private static final Entry ENTRY_X = command(N2, 1, "x");
    private static final Entry ENTRY_Y = command(N3, 2, "y");
    private static final Ballot LOW_BALLOT = new Ballot(1, N2);
    private static final Ballot HIGH_BALLOT = new Ballot(2, N3);

    private final SingleNodeFixture fixture =
            new SingleNodeFixture(SingleNodeFixture.admittedVoterState());

    @Test
    void promiseReportsThePreviouslyAcceptedEntry() {
        fixture.receive(N2, new Accept(GENERATION, SLOT, LOW_BALLOT, ENTRY_X))
                .receive(N3, new Prepare(GENERATION, SLOT, HIGH_BALLOT));

        assertThat(fixture.sentTo(N2))
                .containsExactly(new Accepted(GENERATION, SLOT, LOW_BALLOT, INCARNATION));
        assertThat(fixture.sentTo(N3))
                .containsExactly(
                        new Promise(
                                GENERATION,
                                SLOT,
                                HIGH_BALLOT,
                                INCARNATION,
                                new Vote(SLOT, LOW_BALLOT, ENTRY_X)));
    }

    @Test
    void rejectsBallotsBelowThePromisedBallot() {
        fixture.receive(N3, new Prepare(GENERATION, SLOT, HIGH_BALLOT))
                .receive(N2, new Prepare(GENERATION, SLOT, LOW_BALLOT))
                .receive(N2, new Accept(GENERATION, SLOT, LOW_BALLOT, ENTRY_X));

        Refuse rejection = new Refuse(GENERATION, SLOT, LOW_BALLOT, HIGH_BALLOT);
        assertThat(fixture.sentTo(N2)).containsExactly(rejection, rejection);
        assertThat(AcceptorState.of(fixture.durableState).accepted()).isNull();
    }

    @Test
    void acceptingABallotAlsoPromisesIt() {
        fixture.receive(N3, new Accept(GENERATION, SLOT, HIGH_BALLOT, ENTRY_Y))
                .receive(N2, new Accept(GENERATION, SLOT, LOW_BALLOT, ENTRY_X));

        assertThat(fixture.sentTo(N2))
                .containsExactly(new Refuse(GENERATION, SLOT, LOW_BALLOT, HIGH_BALLOT));
        assertThat(AcceptorState.of(fixture.durableState).accepted())
                .isEqualTo(new Vote(SLOT, HIGH_BALLOT, ENTRY_Y));
        assertThat(AcceptorState.of(fixture.durableState).promised()).isEqualTo(HIGH_BALLOT);
    }

    @Test
    void duplicateAcceptGetsTheSameReplyWithoutAnotherWrite() {
        Accept request = new Accept(GENERATION, SLOT, LOW_BALLOT, ENTRY_X);
        fixture.execute(fixture.node.receive(N2, request, 0));

        Effects duplicateEffects = fixture.node.receive(N2, request, 0);

        assertThat(duplicateEffects.writes()).isEmpty();
        assertThat(duplicateEffects.afterPersist().sends())
                .containsExactly(
                        new Effects.Send(
                                N2, new Accepted(GENERATION, SLOT, LOW_BALLOT, INCARNATION)));
    }

    @Test
    void secondEntryInTheSameBallotThrows() {
        fixture.receive(N2, new Accept(GENERATION, SLOT, LOW_BALLOT, ENTRY_X));

        assertThatThrownBy(() ->
                        fixture.receive(N2, new Accept(GENERATION, SLOT, LOW_BALLOT, ENTRY_Y)))
                .isInstanceOf(IllegalStateException.class)
                .hasMessageContaining("two entries in one ballot");
    }

    @Test
    void promisesAndVotesArePersistedBeforeReplying() {
        Effects promise = fixture.node.receive(N2, new Prepare(GENERATION, SLOT, LOW_BALLOT), 0);
        Effects vote =
                fixture.node.receive(N2, new Accept(GENERATION, SLOT, LOW_BALLOT, ENTRY_X), 0);

        assertThat(promise.writes()).containsExactly(SingleNodeFixture.acceptorWrite(LOW_BALLOT));
        assertThat(vote.writes())
                .containsExactly(
                        SingleNodeFixture.acceptorWrite(new Vote(SLOT, LOW_BALLOT, ENTRY_X)));
    }

    @Test
    void promisesAndVotesHoldAcrossRandomRequestsAndRestarts() {
        Property.forAll(
                300,
                Gen.lists(Gen.ints(0, 299), 1, 30),
                script -> {
                    SingleNodeFixture acceptor =
                            new SingleNodeFixture(SingleNodeFixture.admittedVoterState());
                    Ballot promised = Ballot.NONE;
                    Vote accepted = null;
                    for (int step : script) {
                        Ballot ballot = new Ballot(1 + step / 3 % 10, step % 2 == 0 ? N2 : N3);
                        Entry entry = command(ballot.node(), ballot.round(), "e" + ballot);
                        boolean isPrepare = step % 3 == 0;
                        acceptor.clearRecorded()
                                .receive(
                                        ballot.node(),
                                        isPrepare
                                                ? new Prepare(GENERATION, SLOT, ballot)
                                                : new Accept(GENERATION, SLOT, ballot, entry));
                        LogMessage expected = new Refuse(GENERATION, SLOT, ballot, promised);
                        if (!ballot.isBelow(promised)) {
                            promised = ballot;
                            accepted = isPrepare ? accepted : new Vote(SLOT, ballot, entry);
                            expected =
                                    isPrepare
                                            ? new Promise(
                                                    GENERATION, SLOT, ballot, INCARNATION, accepted)
                                            : new Accepted(GENERATION, SLOT, ballot, INCARNATION);
                        }
                        assertThat(acceptor.sentTo(ballot.node())).isEqualTo(List.of(expected));
                        acceptor =
                                step % 5 == 0
                                        ? new SingleNodeFixture(acceptor.durableState)
                                        : acceptor;
                    }
                });
    }
}
