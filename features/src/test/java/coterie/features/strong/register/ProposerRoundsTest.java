package coterie.features.strong.register;

import static org.assertj.core.api.Assertions.assertThat;

import coterie.cluster.register.Ballot;
import coterie.cluster.register.Condition;
import coterie.cluster.register.FencingToken;
import coterie.cluster.register.Increment;
import coterie.cluster.register.Intent;
import coterie.cluster.register.PartitionState;
import coterie.cluster.register.PartitionState.ReplicaRole;
import coterie.cluster.register.RegisterOperation;
import coterie.cluster.register.RegisterResult;
import coterie.cluster.register.RegisterResult.Found;
import coterie.cluster.register.RegisterResult.Written;
import coterie.cluster.register.RegisterState;
import coterie.cluster.register.Version;
import coterie.features.strong.register.AcceptorRequest.Accept;
import coterie.features.strong.register.AcceptorRequest.Prepare;
import coterie.ring.NodeId;
import coterie.storage.version.Content;
import java.util.ArrayList;
import java.util.List;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/**
 * Tests a proposer's phases against three acceptors, which get only the requests that are named.
 */
class ProposerRoundsTest {

    private static final List<NodeId> NODES =
            List.of(new NodeId("n0"), new NodeId("n1"), new NodeId("n2"));
    private static final Content ONE = new Content("text/plain", new byte[] {'1'});
    private static final PartitionState PARTITION = PartitionState.initial(1, ReplicaRole.CURRENT);

    private final List<Acceptor> acceptors =
            new ArrayList<>(NODES.stream().map(_ -> new Acceptor(PARTITION, null, true)).toList());
    private final List<AcceptorRequest> sent = new ArrayList<>();
    private final List<Proposal> quorumReads = new ArrayList<>();
    private final List<Consumer<@Nullable RegisterState>> localReads = new ArrayList<>();
    private final List<RegisterResult> results = new ArrayList<>();
    private final Proposer proposer = new Proposer(new Port());
    private long epoch = 1;
    private long rounds = 10;

    private final class Port implements Proposer.Port {
        @Override
        public long epoch() {
            return epoch;
        }

        @Override
        public AcceptorSet acceptors() {
            return new AcceptorSet(List.of(NODES));
        }

        @Override
        public Ballot nextBallot() {
            return new Ballot(epoch, ++rounds, 1);
        }

        @Override
        public void broadcast(AcceptorRequest request) {
            sent.add(request);
        }

        @Override
        public void tryQuorumRead(Proposal proposal) {
            quorumReads.add(proposal);
        }

        @Override
        public void readLocalState(Consumer<@Nullable RegisterState> listener) {
            localReads.add(listener);
        }
    }

    private void deliver(AcceptorRequest request, int... nodes) {
        for (int node : nodes) {
            proposer.onReply(NODES.get(node), request, acceptors.get(node).handle(request));
        }
    }

    private void deliverLast(int... nodes) {
        deliver(sent.getLast(), nodes);
    }

    private void finishRounds() {
        for (int i = sent.size() - 1; i < sent.size(); i++) {
            deliver(sent.get(i), 0, 1, 2);
        }
    }

    private Proposal propose(RegisterOperation operation) {
        Proposal proposal = new Proposal(operation, results::add);
        proposer.propose(proposal);
        return proposal;
    }

    private Proposal write(long number) {
        return propose(
                new RegisterOperation.Write(version(number), Condition.Always.ALWAYS, ONE, null));
    }

    private Proposal increment(long number) {
        Increment byOne = new Increment(1, 0, 9);
        return propose(
                new RegisterOperation.Write(
                        version(number), Condition.Always.ALWAYS, ONE, null, null, byOne));
    }

    private Proposal newRead() {
        return new Proposal(new RegisterOperation.Read(null), results::add);
    }

    private static Version version(long number) {
        return new Version(1, number);
    }

    private RegisterState stateOf(int node) {
        return ((AcceptorReply.CurrentState) acceptors.get(node).handle(AcceptorRequest.Read.READ))
                .state();
    }

    /** Has the acceptors vote for a write of another proposer, in a low ballot. */
    private RegisterState voteForOther(long round, int... nodes) {
        Ballot ballot = new Ballot(1, round, 2);
        RegisterState state =
                RegisterState.absent(Ballot.NONE).withWrite(new Version(2, round), ONE, ballot);
        for (int node : nodes) {
            acceptors.get(node).handle(new Accept(ballot, state, new Ballot(1, round + 1, 2)));
        }
        return state;
    }

    @Test
    void eachPhaseNeedsANewMajorityAndLaterRoundsSkipPhase1() {
        write(1);
        deliverLast(0);
        assertThat(sent).hasSize(1);
        deliverLast(1);
        write(2);
        write(3);
        deliverLast(0);
        assertThat(results).isEmpty();
        deliverLast(1);
        assertThat(results).containsExactly(new Written(version(1)));

        deliverLast(2);
        deliver(sent.get(1), 0);
        assertThat(results).as("votes of the first round do not count").hasSize(1);
        deliverLast(0);

        assertThat(results).endsWith(new Written(version(2)), new Written(version(3)));
        assertThat(sent).hasExactlyElementsOfTypes(Prepare.class, Accept.class, Accept.class);
    }

    @Test
    void restartedRoundIgnoresEarlierPromises() {
        proposer.restartRound();
        assertThat(sent).isEmpty();
        write(1);
        deliverLast(0);

        proposer.restartRound();
        deliver(sent.getFirst(), 1);
        deliverLast(2);

        assertThat(sent).hasExactlyElementsOfTypes(Prepare.class, Prepare.class);
    }

    @Test
    void onlyThePhaseInProgressAwaitsReplies() {
        write(1);
        deliverLast(0, 1);
        assertThat(sent).filteredOn(proposer::isAwaitingReplies).containsExactly(sent.getLast());
        Ballot ballot = ((Accept) sent.getLast()).ballot();
        assertThat(
                        List.of(
                                AcceptorRequest.Read.READ,
                                new AcceptorRequest.Copy(ballot, stateOf(0)),
                                new AcceptorRequest.CheckTombstone(ballot),
                                new AcceptorRequest.PurgeTombstone(ballot)))
                .noneMatch(proposer::isAwaitingReplies);

        deliverLast(0, 1);
        assertThat(sent).noneMatch(proposer::isAwaitingReplies);
    }

    @Test
    void promiseOfAnIncompleteReplicaDoesNotCount() {
        acceptors.set(0, new Acceptor(PartitionState.initial(1, ReplicaRole.INCOMING), null, true));
        write(1);

        deliverLast(0, 1);
        assertThat(sent).hasSize(1);
        deliverLast(2);
        assertThat(sent).hasSize(2);
    }

    @Test
    void readOfAChosenStateNeedsNoVote() {
        RegisterState chosen = voteForOther(1, 1, 2);
        proposer.propose(newRead());
        write(1);

        deliverLast(1, 2);

        assertThat(results).containsExactly(new Found(chosen));
        assertThat(sent).hasExactlyElementsOfTypes(Prepare.class, Accept.class);
    }

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void readWaitsUntilTheNewestStateIsChosen(boolean isCopied) {
        voteForOther(1, 1);
        RegisterState newest = voteForOther(3, 0);
        if (isCopied) {
            acceptors.get(1).handle(new AcceptorRequest.Copy(new Ballot(1, 3, 2), newest));
        }
        proposer.propose(newRead());

        deliverLast(0, 1);
        assertThat(results).isEmpty();
        deliverLast(1, 2);

        assertThat(results).containsExactly(new Found(newest));
        assertThat(stateOf(2)).isEqualTo(newest);
    }

    @ParameterizedTest
    @ValueSource(ints = {0, 1})
    void unwrittenKeyInheritsTheHighestPurgeOfItsReplicas(int purger) {
        PartitionState purged = PARTITION.withFloorAbove(new Ballot(1, 5, 2));
        acceptors.set(purger, new Acceptor(purged, null, true));
        write(1);

        deliverLast(0, 1);

        assertThat(((Accept) sent.getLast()).state().recentWrites().evictedUpTo())
                .isEqualTo(purged.promiseFloor());
    }

    @Test
    void nextRoundPreparesUnlessAMajorityHasPromisedItsBallot() {
        write(1);
        finishRounds();
        write(2);
        acceptors.get(0).handle(sent.getLast());
        acceptors.get(0).handle(new Prepare(new Ballot(1, 99, 2)));
        deliverLast(0, 1);
        assertThat(results).hasSize(2);

        write(3);

        assertThat(sent.getLast()).isInstanceOf(Prepare.class);
    }

    @Test
    void ringChangeInvalidatesThePromise() {
        write(1);
        finishRounds();

        epoch++;
        write(2);

        assertThat(sent.getLast()).isInstanceOf(Prepare.class);
    }

    @Test
    void freshStateComesFromANewPhase1() {
        write(1);
        finishRounds();

        proposer.proposeWithFreshState(newRead());
        assertThat(sent.getLast()).isInstanceOf(Prepare.class);
        finishRounds();

        assertThat(results).endsWith(new Found(stateOf(0)));
        assertThat(quorumReads).isEmpty();
    }

    @Test
    void batchIsLimited() {
        for (int number = 0; number <= Proposer.MAX_BATCH_SIZE + 1; number++) {
            write(number);
        }
        deliverLast(0, 1);
        deliverLast(0, 1);
        deliverLast(0, 1);

        assertThat(results).hasSize(1 + Proposer.MAX_BATCH_SIZE);
    }

    @Test
    void abandonedWriteIsUnknownOnlyOnceItWasSent() {
        write(1);
        write(2);
        proposer.abandonRound();
        deliverLast(0, 1);
        proposer.abandonRound();

        assertThat(results)
                .containsExactly(RegisterResult.NotDone.NOT_DONE, RegisterResult.Unknown.UNKNOWN);
        assertThat(proposer.isBusy()).isFalse();
    }

    @Test
    void withdrawnWriteLeavesTheOthersOfItsBatch() {
        write(1);
        write(2);
        Proposal third = write(3);
        proposer.abandonRound();

        proposer.withdraw(third);
        finishRounds();

        assertThat(results).endsWith(new Written(version(2)));
        assertThat(stateOf(0).version()).isEqualTo(version(2));
    }

    @Test
    void withdrawnProposalStartsNoRoundAndKeepsThePromise() {
        Proposal withdrawn = newRead();
        write(1);
        finishRounds();

        proposer.withdraw(withdrawn);
        assertThat(proposer.suspend()).isNotNull();
        proposer.propose(withdrawn);

        assertThat(proposer.isBusy()).isFalse();
    }

    @Test
    void suspendedPromiseIsHandedOutOnceAndWithoutTheValue() {
        write(1);
        finishRounds();

        Proposer.ChosenState suspended = proposer.suspend();

        assertThat(suspended.state()).isEqualTo(stateOf(0).withoutValues());
        assertThat(proposer.suspend()).isNull();
        proposer.resume(suspended);
        write(2);
        assertThat(sent.getLast()).isInstanceOf(Accept.class);
    }

    @Test
    void purgeableStateIsNotSuspended() {
        proposer.propose(newRead());
        finishRounds();

        assertThat(proposer.suspend()).isNull();
    }

    @Test
    void suspendedStateKeepsTheValueOnlyWhileItIsAPlainCounter() {
        increment(1);
        finishRounds();
        assertThat(proposer.suspend().state()).isEqualTo(stateOf(0));

        Content text = new Content("text/plain", new byte[] {'x'});
        propose(new RegisterOperation.Write(version(2), Condition.Always.ALWAYS, text, null));
        finishRounds();
        assertThat(proposer.suspend().state().lacksValue()).isTrue();

        write(3);
        Intent intent = new Intent("t", version(4), text);
        propose(new RegisterOperation.PlaceIntent(intent, Condition.Always.ALWAYS, null, null));
        finishRounds();
        assertThat(proposer.suspend().state().lacksValue()).isTrue();
    }

    /**
     * Starts a read that must store its fencing token with the value that the cached state omits.
     */
    private Proposal fenceAfterResume() {
        write(1);
        finishRounds();
        proposer.resume(proposer.suspend());
        sent.clear();
        return propose(new RegisterOperation.Read(new FencingToken("lock", 5)));
    }

    @Test
    void omittedValueComesFromTheLocalReplicaWithoutPhase1() {
        fenceAfterResume();

        localReads.getFirst().accept(stateOf(0));
        localReads.getFirst().accept(null);
        finishRounds();

        assertThat(sent).hasExactlyElementsOfTypes(Accept.class);
        assertThat(results).endsWith(new Found(stateOf(0)));
        assertThat(stateOf(0).content()).isEqualTo(ONE);
    }

    @ParameterizedTest
    @ValueSource(strings = {"unreadable", "outdated", "earlier epoch"})
    void unusableLocalValueLeadsToPhase1(String fault) {
        RegisterState outdated = stateOf(0);
        fenceAfterResume();

        switch (fault) {
            case "unreadable" -> localReads.getFirst().accept(null);
            case "outdated" -> localReads.getFirst().accept(outdated);
            default -> {
                epoch++;
                localReads.getFirst().accept(stateOf(0));
            }
        }

        assertThat(sent).hasExactlyElementsOfTypes(Prepare.class);
    }

    @Test
    void localValueForAnAbandonedRoundIsIgnored() {
        proposer.withdraw(fenceAfterResume());

        localReads.getFirst().accept(stateOf(0));

        assertThat(sent).isEmpty();
        assertThat(results).endsWith(RegisterResult.NotDone.NOT_DONE);
    }

    @Test
    void localValueForAnEarlierRoundIsIgnored() {
        Proposal first = fenceAfterResume();
        proposer.withdraw(first);
        write(2);
        finishRounds();
        proposer.resume(proposer.suspend());
        propose(first.operation());
        sent.clear();

        localReads.getFirst().accept(null);

        assertThat(sent).isEmpty();
    }

    @Test
    void rejectionsAreNeitherPromisesNorVotes() {
        Prepare higher = new Prepare(new Ballot(1, 99, 2));
        acceptors.get(0).handle(higher);
        write(1);
        deliverLast(0, 1);
        assertThat(sent).hasSize(1);
        deliverLast(2);

        deliverLast(0, 1);
        proposer.onReply(NODES.get(2), sent.getLast(), new AcceptorReply.Confirmation(true));

        assertThat(results).isEmpty();
    }
}
