package coterie.replication.strong.register;

import coterie.ring.NodeId;
import coterie.storage.version.Value;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Deque;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/**
 * The CASPaxos proposer for one strong key.
 *
 * <p>In each round it learns the chosen state from a majority, applies all waiting proposals, and
 * has a majority vote for the result. Each vote also promises the next ballot, so the next round
 * can skip phase 1 and start from this round's state.
 */
public class Proposer {

    /** The most proposals of one round. */
    static final int MAX_BATCH_SIZE = 64;

    /** The proposer's connection to the acceptors. */
    public interface Port {

        /** The epoch by which it goes now. */
        long epoch();

        /** The cluster time, or {@link Value#NO_TIME}. */
        default long clusterMillis() {
            return Value.NO_TIME;
        }

        /** Who decides on the key in that epoch. */
        AcceptorSet acceptors();

        /** A ballot of the present epoch above all that were used or met here. */
        Ballot nextBallot();

        /** Asks all who decide; their answers go to {@link Proposer#onReply}. */
        void broadcast(AcceptorRequest request);

        /**
         * A condition failed by a state that was chosen some time ago: looks whether it still is.
         */
        void tryQuorumRead(Proposal proposal);

        /** Tells what this node's own replica holds, or null where it cannot say. */
        default void readLocalState(Consumer<@Nullable RegisterState> listener) {
            listener.accept(null);
        }
    }

    /** What was chosen last, and a ballot that a majority has promised since. */
    public record ChosenState(Ballot nextBallot, RegisterState state) {}

    private enum Phase {
        IDLE,
        LOADING_VALUES,
        PREPARING,
        ACCEPTING
    }

    private final Port port;
    private final Deque<Proposal> waiting = new ArrayDeque<>();
    private Phase phase = Phase.IDLE;
    private Ballot ballot = Ballot.NONE;
    private List<Proposal> batch = List.of();
    private final Map<NodeId, AcceptorReply.CurrentState> promises = new TreeMap<>();
    private final Set<NodeId> votes = new TreeSet<>();
    private final Set<NodeId> nextPromises = new TreeSet<>();
    private @Nullable BatchResult pendingResult;
    private Ballot nextBallot = Ballot.NONE;
    @Nullable ChosenState chosen;

    public Proposer(Port port) {
        this.port = port;
    }

    /** Takes a proposal, for this round or the next one. */
    public void propose(Proposal proposal) {
        waiting.add(proposal);
        startNextRound();
    }

    /** Takes one that has to see what is chosen now, whatever was chosen here last. */
    public void proposeWithFreshState(Proposal proposal) {
        waiting.add(proposal);
        if (phase == Phase.IDLE) {
            chosen = null;
            startNextRound();
        }
    }

    private void startNextRound() {
        while (phase == Phase.IDLE && !waiting.isEmpty()) {
            batch = takeBatch();
            if (batch.isEmpty()) {
                return;
            }
            ChosenState lastChosen = chosen;
            if (lastChosen == null || !isInCurrentEpoch(lastChosen)) {
                prepare();
            } else {
                ballot = lastChosen.nextBallot();
                applyToCachedState(lastChosen.state());
            }
        }
    }

    /**
     * The next ones, but for those that were given up: their clients know that nothing was done.
     */
    private List<Proposal> takeBatch() {
        List<Proposal> proposals = new ArrayList<>();
        while (!waiting.isEmpty() && proposals.size() < maxBatchSize()) {
            Proposal proposal = waiting.remove();
            if (!proposal.isCompleted()) {
                proposals.add(proposal);
            }
        }
        return proposals;
    }

    /** What a majority had promised before the ring changed is void. */
    boolean isInCurrentEpoch(ChosenState lastChosen) {
        return lastChosen.nextBallot().epoch() == port.epoch();
    }

    int maxBatchSize() {
        return MAX_BATCH_SIZE;
    }

    private void prepare() {
        phase = Phase.PREPARING;
        chosen = null;
        promises.clear();
        ballot = port.nextBallot();
        port.broadcast(new AcceptorRequest.Prepare(ballot));
    }

    /** A replica has answered a request of this proposer's, perhaps of an earlier round. */
    public void onReply(NodeId from, AcceptorRequest request, AcceptorReply reply) {
        if (!isAwaitingReplies(request)) {
            return;
        }
        switch (reply) {
            case AcceptorReply.CurrentState promise -> onPromise(from, promise);
            case AcceptorReply.Voted voted -> onVote(from, voted);
            case AcceptorReply.Refused _, AcceptorReply.Confirmation _ -> {}
        }
    }

    private void onPromise(NodeId from, AcceptorReply.CurrentState promise) {
        promises.put(from, promise);
        if (port.acceptors().isQuorum(promises::containsKey, this::hasCompletePromise)) {
            Ballot latest = highestBallot();
            RegisterState state =
                    promises.values().stream()
                            .filter(reply -> reply.ballot().equals(latest))
                            .map(AcceptorReply.CurrentState::state)
                            .reduce(Proposer::withHigherEvictionBound)
                            .orElseThrow();
            dropWithdrawn();
            if (isChosen(latest)) {
                applyToChosenState(state);
            } else {
                accept(state);
            }
        }
    }

    private boolean hasCompletePromise(NodeId node) {
        AcceptorReply.CurrentState promise = promises.get(node);
        return promise != null && promise.isComplete();
    }

    private Ballot highestBallot() {
        return promises.values().stream()
                .map(AcceptorReply.CurrentState::ballot)
                .max(Ballot::compareTo)
                .orElseThrow();
    }

    /**
     * States of one ballot are equal, unless nobody has written: each replica has its own floor.
     */
    private static RegisterState withHigherEvictionBound(
            RegisterState first, RegisterState second) {
        return first.recentWrites().evictedUpTo().isAbove(second.recentWrites().evictedUpTo())
                ? first
                : second;
    }

    /** Whether a majority has voted in the ballot, which is the latest of all that were met. */
    boolean isChosen(Ballot latest) {
        return port.acceptors()
                .isQuorum(node -> {
                    AcceptorReply.CurrentState promise = promises.get(node);
                    return promise != null && promise.voted() && promise.ballot().equals(latest);
                });
    }

    /** The state was just seen to be chosen: where nothing is to be changed, that is the answer. */
    void applyToChosenState(RegisterState state) {
        BatchResult result = BatchResult.of(batch, state, ballot, port::clusterMillis);
        if (!canSkipVote(result, batch)) {
            accept(result);
            return;
        }
        List<Proposal> proposals = batch;
        endRound(new ChosenState(ballot, state));
        completeAll(proposals, result.outcomes());
        startNextRound();
    }

    boolean canSkipVote(BatchResult result, List<Proposal> proposals) {
        return result.changesNothing(proposals);
    }

    /** The state was chosen by an earlier round, and others may have changed it since. */
    void applyToCachedState(RegisterState state) {
        BatchResult result = BatchResult.of(batch, state, ballot, port::clusterMillis);
        if (canSkipVote(result, batch)) {
            List<Proposal> proposals = batch;
            batch = List.of();
            proposals.forEach(port::tryQuorumRead);
        } else if (result.lacksValue()) {
            loadLocalValues(state);
        } else {
            accept(result);
        }
    }

    /** Takes the values that an outline leaves out from the own replica, which spares a sync. */
    private void loadLocalValues(RegisterState cachedState) {
        Ballot promised = ballot;
        phase = Phase.LOADING_VALUES;
        chosen = null;
        port.readLocalState(localState -> {
            if (phase != Phase.LOADING_VALUES || !ballot.equals(promised)) {
                return;
            }
            if (localState != null
                    && localState.withoutValues().equals(cachedState)
                    && promised.epoch() == port.epoch()) {
                dropWithdrawn();
                accept(localState);
            } else {
                prepare();
            }
        });
    }

    private void dropWithdrawn() {
        batch = batch.stream().filter(proposal -> !proposal.isCompleted()).toList();
    }

    private void accept(RegisterState state) {
        accept(BatchResult.of(batch, state, ballot, port::clusterMillis));
    }

    private void accept(BatchResult result) {
        phase = Phase.ACCEPTING;
        chosen = null;
        pendingResult = result;
        result.appliedWrites().forEach(proposal -> proposal.markSent(ballot));
        votes.clear();
        nextPromises.clear();
        nextBallot = port.nextBallot();
        port.broadcast(new AcceptorRequest.Accept(ballot, result.newState(), nextBallot));
    }

    private void onVote(NodeId from, AcceptorReply.Voted vote) {
        votes.add(from);
        if (vote.nextPromised()) {
            nextPromises.add(from);
        }
        BatchResult result = pendingResult;
        if (result != null && port.acceptors().isQuorum(votes::contains)) {
            List<Proposal> proposals = batch;
            boolean canSkipPhase1 = port.acceptors().isQuorum(nextPromises::contains);
            endRound(canSkipPhase1 ? new ChosenState(nextBallot, result.newState()) : null);
            completeAll(proposals, result.outcomes());
            startNextRound();
        }
    }

    private void endRound(@Nullable ChosenState lastChosen) {
        phase = Phase.IDLE;
        batch = List.of();
        pendingResult = null;
        chosen = lastChosen;
    }

    private static void completeAll(List<Proposal> proposals, List<RegisterResult> outcomes) {
        for (int i = 0; i < proposals.size(); i++) {
            proposals.get(i).complete(outcomes.get(i));
        }
    }

    /** Whether a round is in progress. */
    boolean isBusy() {
        return phase != Phase.IDLE;
    }

    /** Whether answers to this request may still bring the round to its end. */
    public boolean isAwaitingReplies(AcceptorRequest request) {
        return switch (request) {
            case AcceptorRequest.Prepare(Ballot requestBallot) ->
                    phase == Phase.PREPARING && requestBallot.equals(ballot);
            case AcceptorRequest.Accept accept ->
                    phase == Phase.ACCEPTING && accept.ballot().equals(ballot);
            case AcceptorRequest.Read _,
                    AcceptorRequest.Copy _,
                    AcceptorRequest.CheckTombstone _,
                    AcceptorRequest.PurgeTombstone _ ->
                    false;
        };
    }

    /** The round has come to nothing, for want of answers or since others had promised more. */
    public void restartRound() {
        if (isBusy()) {
            prepare();
        }
    }

    /**
     * Nobody waits for the proposal any longer. If nobody was asked to vote for it yet, nobody will
     * be.
     */
    public void withdraw(Proposal proposal) {
        proposal.abandon();
        waiting.remove(proposal);
        if (isBusy() && batch.stream().allMatch(Proposal::isCompleted)) {
            endRound(null);
            startNextRound();
        }
    }

    /** The round cannot succeed, so its proposals are withdrawn. */
    public void abandonRound() {
        List.copyOf(batch).forEach(this::withdraw);
    }

    /**
     * Hands over what lets the next round skip phase 1, or null. It omits the value, which the next
     * write replaces. This proposer forgets the ballot, because it may be used only once.
     *
     * <p>Nothing is kept of a state that may be purged. A purge voids the ballot, and also erases
     * the evidence that a write in that ballot had no effect, so the write's outcome would be
     * unknown.
     */
    public @Nullable ChosenState suspend() {
        ChosenState lastChosen = chosen;
        chosen = null;
        return lastChosen == null || lastChosen.state().isPurgeable()
                ? null
                : new ChosenState(lastChosen.nextBallot(), lastChosen.state().withoutValues());
    }

    /** Goes on from what {@link #suspend} gave away, before the first proposal. */
    public void resume(ChosenState lastChosen) {
        chosen = lastChosen;
    }
}
