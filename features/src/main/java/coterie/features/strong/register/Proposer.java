package coterie.features.strong.register;

import coterie.cluster.register.Ballot;
import coterie.cluster.register.Count;
import coterie.cluster.register.PartitionState;
import coterie.cluster.register.RegisterResult;
import coterie.cluster.register.RegisterState;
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

    /** The maximum number of proposals in one round. */
    static final int MAX_BATCH_SIZE = 64;

    /** The proposer's connection to the acceptors. */
    public interface Port {

        /** The current ring epoch. */
        long epoch();

        /** The cluster time, or {@link Value#NO_TIME}. */
        default long clusterMillis() {
            return Value.NO_TIME;
        }

        /** The key's acceptors in the current epoch. */
        AcceptorSet acceptors();

        /**
         * Returns a ballot of the current epoch that is above all ballots used or observed so far.
         */
        Ballot nextBallot();

        /** Sends the request to all acceptors. Their replies go to {@link Proposer#onReply}. */
        void broadcast(AcceptorRequest request);

        /**
         * Evaluates a proposal by a quorum read. Used if it changes nothing in the cached state,
         * which may be out of date.
         */
        void tryQuorumRead(Proposal proposal);

        /**
         * Passes the local replica's state to the listener, or null if it is unavailable. Only the
         * first call of the listener counts.
         */
        default void readLocalState(Consumer<@Nullable RegisterState> listener) {
            listener.accept(null);
        }
    }

    /** The last chosen state, and a ballot that a majority has promised since. */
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
    private boolean hasIncremented;
    @Nullable ChosenState chosen;

    public Proposer(Port port) {
        this.port = port;
    }

    /** Queues a proposal, and starts a round unless one is in progress. */
    public void propose(Proposal proposal) {
        hasIncremented |= proposal.operation().isIncrement();
        waiting.add(proposal);
        startNextRound();
    }

    /** Queues a proposal that must see the currently chosen state rather than the cached one. */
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

    /** Skips abandoned proposals, because their clients were told that nothing was done. */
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

    /** A ring change invalidates all earlier promises. */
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

    /** Handles an acceptor's reply. Replies to earlier rounds are ignored. */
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
     * States with the same ballot are equal, except for an unwritten key, for which each replica
     * reports its own {@link PartitionState#promiseFloor}.
     */
    private static RegisterState withHigherEvictionBound(
            RegisterState first, RegisterState second) {
        return first.recentWrites().evictedUpTo().isAbove(second.recentWrites().evictedUpTo())
                ? first
                : second;
    }

    /** Whether a majority has voted in the ballot, which is the highest in the promises. */
    boolean isChosen(Ballot latest) {
        return port.acceptors()
                .isQuorum(node -> {
                    AcceptorReply.CurrentState promise = promises.get(node);
                    return promise != null && promise.voted() && promise.ballot().equals(latest);
                });
    }

    /**
     * Phase 1 has just shown that the state is chosen, so a batch that changes nothing needs no
     * phase 2.
     */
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

    /** The state was chosen by an earlier round, and other proposers may have changed it since. */
    void applyToCachedState(RegisterState state) {
        BatchResult result = BatchResult.of(batch, state, ballot, port::clusterMillis);
        if (canSkipVote(result, batch)) {
            List<Proposal> proposals = batch;
            batch = List.of();
            for (int i = 0; i < proposals.size(); i++) {
                // Outdated receipts suffice, because the next proposal says which ones it has
                // checked.
                if (result.outcomes().get(i) instanceof RegisterResult.CheckArchive check) {
                    proposals.get(i).complete(check);
                } else {
                    port.tryQuorumRead(proposals.get(i));
                }
            }
        } else if (result.lacksValue()) {
            loadLocalValues(state);
        } else {
            accept(result);
        }
    }

    /**
     * Reads the values that the cached state omits from the local replica, which avoids phase 1 and
     * its possible sync.
     */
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
        promises.clear(); // each has a copy of the value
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
        promises.clear();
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

    /** Whether the request belongs to the phase in progress. */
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

    /** Restarts the round with a higher ballot, after too few replies or a rejection. */
    public void restartRound() {
        if (isBusy()) {
            prepare();
        }
    }

    /**
     * Abandons the proposal. If its write has not been sent to the acceptors yet, it never will be.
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
     * Returns the ballot and state that let the next round skip phase 1, or null. The state omits
     * the value, which the next write replaces, unless it is a counter. This proposer discards the
     * ballot, because it may be used only once.
     *
     * <p>Returns null for a purgeable state. A purge invalidates the ballot, and also erases the
     * proof that a write in that ballot had no effect, so the write's outcome would be unknown.
     */
    public @Nullable ChosenState suspend() {
        ChosenState lastChosen = chosen;
        chosen = null;
        if (lastChosen == null || lastChosen.state().isPurgeable()) {
            return null;
        }
        RegisterState state = lastChosen.state();
        return hasIncremented && state.intent() == null && Count.of(state.content()) != null
                ? lastChosen
                : new ChosenState(lastChosen.nextBallot(), state.withoutValues());
    }

    /** Continues from the result of {@link #suspend}. Call it before the first proposal. */
    public void resume(ChosenState lastChosen) {
        chosen = lastChosen;
    }
}
