package coterie.consensus.paxos;

import static coterie.consensus.paxos.SingleNodeFixture.INCARNATION;
import static coterie.consensus.paxos.SingleNodeFixture.N1;
import static coterie.consensus.paxos.SingleNodeFixture.N2;
import static coterie.consensus.paxos.SingleNodeFixture.N3;
import static coterie.consensus.paxos.SingleNodeFixture.NON_MEMBER;
import static coterie.consensus.paxos.SingleNodeFixture.PEER_INCARNATION;
import static coterie.consensus.paxos.SingleNodeFixture.accepted;
import static coterie.consensus.paxos.SingleNodeFixture.command;
import static coterie.consensus.paxos.SingleNodeFixture.promise;
import static org.assertj.core.api.Assertions.assertThat;

import coterie.consensus.Bytes;
import coterie.consensus.Effects;
import coterie.consensus.Entry;
import coterie.consensus.Generation;
import coterie.consensus.LogMessage;
import coterie.consensus.LogNotification;
import coterie.consensus.LogSlot;
import coterie.consensus.ProposalId;
import coterie.consensus.ProposalOutcome;
import coterie.consensus.Snapshot;
import coterie.consensus.Voters;
import coterie.consensus.member.DurableState;
import coterie.consensus.member.LogEvent;
import coterie.consensus.member.LogSettings;
import coterie.consensus.member.MemberMessage.CatchUp;
import coterie.consensus.member.MemberMessage.Entries;
import coterie.consensus.member.MemberMessage.Install;
import coterie.consensus.member.MemberMessage.Propose;
import coterie.consensus.member.MemberMessage.Superseded;
import coterie.consensus.paxos.PaxosMessage.Accept;
import coterie.consensus.paxos.PaxosMessage.Accepted;
import coterie.consensus.paxos.PaxosMessage.Chosen;
import coterie.consensus.paxos.PaxosMessage.Confirm;
import coterie.consensus.paxos.PaxosMessage.Confirmed;
import coterie.consensus.paxos.PaxosMessage.Prepare;
import coterie.consensus.paxos.PaxosMessage.Promise;
import coterie.consensus.paxos.PaxosMessage.Unadmitted;
import coterie.ring.NodeId;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.Test;

class PaxosNodeTest {

    private static final Generation GENERATION = Generation.FIRST;
    private static final LogSlot SLOT = LogSlot.FIRST;
    private static final long TIMEOUT_NANOS = 5_000 * SingleNodeFixture.NANOS_PER_MILLI;

    private final SingleNodeFixture fixture =
            new SingleNodeFixture(SingleNodeFixture.admittedVoterState());

    private void assertDroppedWithEvent(LogEvent event, NodeId from, LogMessage message) {
        DurableState before = fixture.durableState;
        fixture.clearRecorded().receive(from, message);

        assertThat(fixture.events).containsExactly(event);
        assertThat(fixture.sentMessages).isEmpty();
        assertThat(fixture.notifications).isEmpty();
        assertThat(fixture.durableState).isEqualTo(before);
    }

    @Test
    void messagesFromNonMembersAreDropped() {
        Ballot foreignBallot = new Ballot(9, NON_MEMBER);

        assertDroppedWithEvent(
                LogEvent.NOT_A_VOTER, NON_MEMBER, new Prepare(GENERATION, SLOT, foreignBallot));
        assertDroppedWithEvent(
                LogEvent.NOT_A_VOTER,
                NON_MEMBER,
                new Accept(GENERATION, SLOT, foreignBallot, command(N2, 1, "x")));
        assertDroppedWithEvent(
                LogEvent.NOT_A_VOTER, NON_MEMBER, new Confirm(GENERATION, SLOT, foreignBallot, 1));
        assertDroppedWithEvent(
                LogEvent.NOT_A_VOTER,
                NON_MEMBER,
                new Chosen(GENERATION, SLOT, foreignBallot, command(N2, 1, "x")));
        assertDroppedWithEvent(
                LogEvent.NOT_A_VOTER,
                NON_MEMBER,
                new Propose(GENERATION, command(NON_MEMBER, 1, "x")));
        assertDroppedWithEvent(
                LogEvent.NOT_A_VOTER,
                NON_MEMBER,
                new Entries(GENERATION, SLOT, List.of(command(N2, 1, "x")), SLOT.plus(1), null));
        assertDroppedWithEvent(
                LogEvent.NOT_A_VOTER,
                NON_MEMBER,
                new Install(Snapshot.EMPTY.withGeneration(GENERATION)));
    }

    @Test
    void ballotsAndProposalsWithAnotherNodesIdAreDropped() {
        Ballot n3Ballot = new Ballot(9, N3);

        assertDroppedWithEvent(LogEvent.FORGED_BALLOT, N2, new Prepare(GENERATION, SLOT, n3Ballot));
        assertDroppedWithEvent(
                LogEvent.FORGED_BALLOT,
                N2,
                new Chosen(GENERATION, SLOT, n3Ballot, command(N2, 1, "x")));
        assertDroppedWithEvent(LogEvent.FORGED_BALLOT, N2, promise(SLOT, n3Ballot));
        assertDroppedWithEvent(LogEvent.FORGED_BALLOT, N2, promise(SLOT, new Ballot(9, N1)));
        assertDroppedWithEvent(
                LogEvent.FORGED_PROPOSAL, N2, new Propose(GENERATION, command(N3, 1, "x")));
    }

    @Test
    void unsolicitedRepliesAreDropped() {
        fixture.becomeLeader();
        Ballot localBallot = fixture.ballot();

        assertDroppedWithEvent(LogEvent.STALE_ANSWER, N2, promise(SLOT, localBallot));
        assertDroppedWithEvent(LogEvent.STALE_ANSWER, N2, accepted(SLOT, localBallot));
        assertDroppedWithEvent(LogEvent.IMPOSSIBLE_SLOT, N2, accepted(SLOT.next(), localBallot));
        assertDroppedWithEvent(LogEvent.NOT_A_VOTER, NON_MEMBER, accepted(SLOT, localBallot));
        assertDroppedWithEvent(
                LogEvent.UNADMITTED_VOTE,
                N2,
                new Accepted(GENERATION, SLOT, localBallot, PEER_INCARNATION + 99));
        assertDroppedWithEvent(
                LogEvent.OTHER_GENERATION, N2, new Superseded(Generation.FIRST.next(7)), 1);
    }

    /**
     * For a dropped message that still makes the node send something, such as a catch-up request.
     */
    private void assertDroppedWithEvent(
            LogEvent event, NodeId from, LogMessage message, int expectedSends) {
        fixture.clearRecorded().receive(from, message);
        assertThat(fixture.events).containsExactly(event);
        assertThat(fixture.sentMessages).hasSize(expectedSends);
    }

    @Test
    void duplicatePromiseCountsOnce() {
        Voters fiveVoters =
                SingleNodeFixture.admittedVoterState()
                        .snapshot()
                        .voters()
                        .with(new NodeId("n4"), 4)
                        .with(new NodeId("n5"), 5);
        SingleNodeFixture member =
                new SingleNodeFixture(
                        DurableState.fresh(Snapshot.initial(fiveVoters, Bytes.EMPTY), INCARNATION));
        member.advanceMillis(3_000);
        Ballot localBallot = member.ballot();

        member.receive(N2, promise(SLOT, localBallot))
                .receive(N2, promise(SLOT, localBallot))
                .receive(N2, promise(SLOT, localBallot));
        assertThat(member.node.isLeading()).isFalse();

        member.receive(N3, new Promise(GENERATION, SLOT, localBallot, PEER_INCARNATION + 1, null));
        assertThat(member.node.isLeading()).isTrue();
    }

    @Test
    void promiseFromAnUnadmittedIncarnationDoesNotCount() {
        fixture.advanceMillis(3_000);
        Ballot localBallot = fixture.ballot();

        fixture.receive(
                N2, new Promise(GENERATION, SLOT, localBallot, PEER_INCARNATION + 99, null));

        assertThat(fixture.node.isLeading()).isFalse();
        assertThat(fixture.events).contains(LogEvent.UNADMITTED_VOTE);
    }

    @Test
    void newLeaderProposesTheEntryAcceptedInTheHighestBallot() {
        Entry low = command(N2, 1, "low");
        Entry high = command(N3, 2, "high");
        fixture.receive(N2, new Accept(GENERATION, SLOT, new Ballot(1, N2), low))
                .clearRecorded()
                .advanceMillis(10_000);
        Ballot localBallot = fixture.ballot();

        fixture.receive(
                N3,
                new Promise(
                        GENERATION,
                        SLOT,
                        localBallot,
                        PEER_INCARNATION + 1,
                        new Vote(SLOT, new Ballot(2, N3), high)));

        assertThat(fixture.sentTo(N2)).contains(new Accept(GENERATION, SLOT, localBallot, high));
    }

    @Test
    void stableLeaderSkipsThePreparePhaseForLaterEntries() {
        fixture.becomeLeader().clearRecorded();
        Ballot localBallot = fixture.ballot();

        for (int i = 1; i <= 3; i++) {
            LogSlot slot = new LogSlot(i);
            Entry entry = new Entry.Command(fixture.node.newProposalId(), Bytes.ofText("c" + i));
            fixture.execute(fixture.node.propose(entry, TIMEOUT_NANOS, fixture.nowNanos));
            fixture.receive(N2, accepted(slot, localBallot));
        }

        assertThat(fixture.appliedCommands).endsWith("c1", "c2", "c3");
        assertThat(fixture.sentTo(N2))
                .extracting(message -> message.getClass().getSimpleName())
                .containsExactly("Accept", "Chosen", "Accept", "Chosen", "Accept", "Chosen");
        assertThat(fixture.notifications).filteredOn(ProposalOutcome.class::isInstance).hasSize(3);
    }

    @Test
    void ballotIsPersistedBeforePrepareIsSent() {
        fixture.node.expireElectionTimeout(0);
        Effects effects = fixture.node.tick(0);
        for (long now = 0;
                effects.afterPersist().sends().isEmpty();
                now += SingleNodeFixture.NANOS_PER_MILLI) {
            effects = fixture.node.tick(now);
        }

        assertThat(effects.writes())
                .containsExactly(SingleNodeFixture.acceptorWrite(fixture.ballot()));
        assertThat(effects.afterPersist().sends())
                .extracting(Effects.Send::to)
                .containsExactly(N1, N2, N3);
    }

    @Test
    void aRestartedProposerUsesAHigherBallot() {
        fixture.advanceMillis(3_000);
        Ballot before = fixture.ballot();

        SingleNodeFixture restarted =
                new SingleNodeFixture(fixture.durableState).advanceMillis(3_000);

        assertThat(before.isBelow(restarted.ballot())).isTrue();
    }

    @Test
    void leaderStepsDownAfterAOneMinutePause() {
        fixture.becomeLeader();
        assertThat(fixture.node.isLeading()).isTrue();
        fixture.nowNanos += 60_000 * SingleNodeFixture.NANOS_PER_MILLI;

        fixture.clearRecorded().execute(fixture.node.tick(fixture.nowNanos));

        assertThat(fixture.node.isLeading()).isFalse();

        assertThat(fixture.events).contains(LogEvent.MAJORITY_LOST);
    }

    @Test
    void leadershipIsConfirmedAsOfTheStartOfTheHeartbeatRound() {
        fixture.becomeLeader();
        Confirm first = confirmSentTo(N2);
        fixture.clearRecorded();
        fixture.nowNanos += 10 * SingleNodeFixture.NANOS_PER_MILLI;
        long requestedAtNanos = fixture.nowNanos;
        fixture.execute(fixture.node.confirmLeadership(requestedAtNanos));
        assertThat(fixture.sentMessages).as("one round at a time").isEmpty();

        fixture.receive(N2, confirmed(first));
        Confirm second = confirmSentTo(N2);
        fixture.nowNanos += 10 * SingleNodeFixture.NANOS_PER_MILLI;
        fixture.clearRecorded().receive(N2, confirmed(first));
        assertThat(fixture.notifications).as("after a reply to the earlier round").isEmpty();
        fixture.receive(N3, confirmed(second, PEER_INCARNATION + 1));

        assertThat(fixture.notifications)
                .containsExactly(
                        new LogNotification.LeadershipConfirmed(
                                fixture.ballot().round(),
                                fixture.node.nextSlot(),
                                requestedAtNanos));
    }

    private Confirm confirmSentTo(NodeId peer) {
        return (Confirm)
                fixture.sentTo(peer).stream()
                        .filter(Confirm.class::isInstance)
                        .findFirst()
                        .orElseThrow();
    }

    private static Confirmed confirmed(Confirm request) {
        return confirmed(request, PEER_INCARNATION);
    }

    private static Confirmed confirmed(Confirm request, long incarnation) {
        return new Confirmed(
                GENERATION, request.slot(), request.ballot(), incarnation, request.round());
    }

    @Test
    void leaderProposesToAdmitTheNewIncarnationOfAVoter() {
        fixture.becomeLeader().clearRecorded();

        fixture.receive(N2, new Unadmitted(GENERATION, SLOT, fixture.ballot(), 0xdd));

        assertThat(fixture.sentTo(N3))
                .singleElement()
                .isInstanceOfSatisfying(
                        Accept.class,
                        accept ->
                                assertThat(accept.entry())
                                        .isInstanceOfSatisfying(
                                                Entry.ChangeVoters.class,
                                                change ->
                                                        assertThat(change.after().incarnationOf(N2))
                                                                .isEqualTo(0xdd)));
    }

    @Test
    void unadmittedVoterRepliesUnadmittedAndNeverCampaigns() {
        DurableState wiped =
                DurableState.fresh(
                        SingleNodeFixture.admittedVoterState().snapshot(), INCARNATION + 1);
        SingleNodeFixture member = new SingleNodeFixture(wiped);

        member.receive(N2, new Prepare(GENERATION, SLOT, new Ballot(3, N2)));

        assertThat(member.sentTo(N2))
                .containsExactly(
                        new Unadmitted(GENERATION, SLOT, new Ballot(3, N2), INCARNATION + 1));
        assertThat(member.advanceMillis(60_000).ballot()).isEqualTo(Ballot.NONE);
    }

    @Test
    void voterTakesANewIncarnationAfterADiskRollback() {
        fixture.receive(N2, new Prepare(GENERATION, SLOT, new Ballot(3, N2)));

        fixture.execute(fixture.node.onRollbackDetected(fixture.nowNanos));

        assertThat(fixture.node.canVote()).isFalse();
        assertThat(AcceptorState.of(fixture.durableState).promised()).isEqualTo(Ballot.NONE);
        assertThat(fixture.durableState.incarnation())
                .isNotEqualTo(INCARNATION)
                .isEqualTo(fixture.node.incarnationOf(N1));
    }

    @Test
    void proposalsBeyondTheLimitAreRejected() {
        List<ProposalId> ids = new ArrayList<>();
        for (int i = 0; i <= LogSettings.DEFAULT.maxPendingProposals(); i++) {
            Entry entry = new Entry.Command(fixture.node.newProposalId(), Bytes.EMPTY);
            ids.add(entry.id());
            fixture.execute(fixture.node.propose(entry, TIMEOUT_NANOS, fixture.nowNanos));
        }

        assertThat(fixture.notifications)
                .containsExactly(
                        new ProposalOutcome.Rejected(ids.getLast(), ProposalOutcome.Cause.FULL));
        assertThat(fixture.events).containsExactly(LogEvent.PROPOSALS_FULL);
    }

    @Test
    void proposalThatWasNeverSentTimesOutWithNoLeader() {
        Entry entry = new Entry.Command(fixture.node.newProposalId(), Bytes.EMPTY);
        fixture.execute(fixture.node.propose(entry, TIMEOUT_NANOS, fixture.nowNanos));
        fixture.advanceMillis(5_000);

        assertThat(fixture.notifications)
                .containsExactly(
                        new ProposalOutcome.Rejected(entry.id(), ProposalOutcome.Cause.NO_LEADER));
    }

    @Test
    void joiningNodeReportsTheTimeoutOfItsProposals() {
        SingleNodeFixture joining =
                new SingleNodeFixture(DurableState.fresh(Snapshot.EMPTY, INCARNATION));
        Entry entry = new Entry.Command(joining.node.newProposalId(), Bytes.EMPTY);

        joining.execute(joining.node.propose(entry, TIMEOUT_NANOS, 0));
        joining.advanceMillis(5_000);

        assertThat(joining.notifications)
                .containsExactly(
                        new ProposalOutcome.Rejected(entry.id(), ProposalOutcome.Cause.NO_LEADER));
    }

    @Test
    void leaderRepeatsThePreparePhaseAfterTheVotersChange() {
        NodeId n4 = new NodeId("n4");
        NodeId n5 = new NodeId("n5");
        Voters before = SingleNodeFixture.admittedVoterState().snapshot().voters();
        Voters after = Voters.EMPTY.with(N1, INCARNATION).with(n4, 4).with(n5, 5);
        Entry peerEntry = command(n5, 5, "peer command");
        LogSlot second = SLOT.next();
        fixture.becomeLeader().clearRecorded();
        Ballot localBallot = fixture.ballot();

        Entry change = new Entry.ChangeVoters(fixture.node.newProposalId(), before, after);
        Entry localEntry =
                new Entry.Command(fixture.node.newProposalId(), Bytes.ofText("local command"));
        fixture.execute(fixture.node.propose(change, TIMEOUT_NANOS, fixture.nowNanos));
        fixture.execute(fixture.node.propose(localEntry, TIMEOUT_NANOS, fixture.nowNanos));
        fixture.receive(N2, accepted(SLOT, localBallot));
        assertThat(fixture.sentTo(n4))
                .containsExactly(
                        new Chosen(GENERATION, SLOT, localBallot, change),
                        new Prepare(GENERATION, second, localBallot));

        Vote vote = new Vote(second, new Ballot(1, n5), peerEntry);
        fixture.receive(N2, new Promise(GENERATION, second, localBallot, PEER_INCARNATION, null));
        assertThat(fixture.events).contains(LogEvent.NOT_A_VOTER);
        fixture.receive(n5, new Promise(GENERATION, second, localBallot, 5, vote));
        assertThat(fixture.sentTo(n4))
                .contains(new Accept(GENERATION, second, localBallot, peerEntry));
    }

    @Test
    void proposalThatWasSentTimesOutWithUnknownOutcome() {
        fixture.becomeLeader().clearRecorded();
        Entry entry = new Entry.Command(fixture.node.newProposalId(), Bytes.EMPTY);
        fixture.execute(fixture.node.propose(entry, TIMEOUT_NANOS, fixture.nowNanos));
        fixture.advanceMillis(5_000);

        assertThat(fixture.notifications)
                .filteredOn(ProposalOutcome.class::isInstance)
                .containsExactly(new ProposalOutcome.Unknown(entry.id()));
    }

    @Test
    void messageFromAnOlderGenerationGetsAReplyButChangesNoState() {
        Generation newerGeneration = Generation.FIRST.next(7);
        SingleNodeFixture member =
                new SingleNodeFixture(
                        DurableState.fresh(
                                SingleNodeFixture.admittedVoterState()
                                        .snapshot()
                                        .withGeneration(newerGeneration),
                                INCARNATION));

        member.receive(N2, new Prepare(GENERATION, SLOT, new Ballot(3, N2)))
                .receive(N2, new CatchUp(GENERATION, SLOT, PEER_INCARNATION));

        assertThat(member.sentTo(N2))
                .containsExactly(
                        new Superseded(newerGeneration),
                        new Install(
                                SingleNodeFixture.admittedVoterState()
                                        .snapshot()
                                        .withGeneration(newerGeneration)));
        assertThat(AcceptorState.of(member.durableState).promised()).isEqualTo(Ballot.NONE);
        assertThat(member.events)
                .containsExactly(LogEvent.OTHER_GENERATION, LogEvent.OTHER_GENERATION);
    }

    @Test
    void nodeAdoptsANewerGenerationUnderANewIncarnation() {
        Generation newerGeneration = Generation.FIRST.next(7);
        Snapshot peerSnapshot =
                new Snapshot(
                        newerGeneration,
                        new LogSlot(9),
                        Voters.EMPTY.with(N2, 5),
                        List.of(),
                        Bytes.EMPTY);

        fixture.receive(N2, new Superseded(newerGeneration));
        assertThat(fixture.sentTo(N2)).containsExactly(new CatchUp(GENERATION, SLOT, INCARNATION));
        fixture.receive(N3, new Install(peerSnapshot));
        assertThat(fixture.node.generation())
                .as("the snapshot from n3 was not requested")
                .isEqualTo(GENERATION);
        fixture.receive(N2, new Install(peerSnapshot));

        assertThat(fixture.node.generation()).isEqualTo(newerGeneration);
        assertThat(fixture.node.nextSlot()).isEqualTo(new LogSlot(10));
        assertThat(fixture.node.canVote()).isFalse();
        assertThat(fixture.durableState.incarnation()).isNotEqualTo(INCARNATION);
        assertThat(fixture.events).contains(LogEvent.GENERATION_ADOPTED);
    }
}
