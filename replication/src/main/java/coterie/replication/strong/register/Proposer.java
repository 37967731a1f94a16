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
    static final int MAX_IN_ROUND = 64;

    /** The proposer's connection to the acceptors. */
    public interface Port {

        /** The epoch by which it goes now. */
        long epoch();

        /** The cluster time, or {@link Value#NO_TIME}. */
        default long clusterMillis() {
            return Value.NO_TIME;
        }

        /** Who decides on the key in that epoch. */
        AcceptorSet electorate();

        /** A ballot of the present epoch above all that were used or met here. */
        Ballot nextBallot();

        /** Asks all who decide; their answers go to {@link Proposer#answered}. */
        void ask(AcceptorRequest request);

        /**
         * A condition failed by a state that was chosen some time ago: looks whether it still is.
         */
        void look(Proposal proposal);

        /** Tells what this node's own replica holds, or null where it cannot say. */
        default void recall(Consumer<@Nullable RegisterState> listener) {
            listener.accept(null);
        }
    }

    /** What was chosen last, and a ballot that a majority has promised since. */
    public record Chosen(Ballot next, RegisterState state) {}

    private enum Phase {
        IDLE,
        RECALLING,
        PREPARING,
        ACCEPTING
    }

    private final Port port;
    private final Deque<Proposal> waiting = new ArrayDeque<>();
    private Phase phase = Phase.IDLE;
    private Ballot ballot = Ballot.NONE;
    private List<Proposal> round = List.of();
    private final Map<NodeId, AcceptorReply.Known> promises = new TreeMap<>();
    private final Set<NodeId> votes = new TreeSet<>();
    private final Set<NodeId> nextPromises = new TreeSet<>();
    private @Nullable BatchResult judgement;
    private Ballot next = Ballot.NONE;
    @Nullable Chosen chosen;

    public Proposer(Port port) {
        this.port = port;
    }

    /** Takes a proposal, for this round or the next one. */
    public void propose(Proposal proposal) {
        waiting.add(proposal);
        proceed();
    }

    /** Takes one that has to see what is chosen now, whatever was chosen here last. */
    public void settle(Proposal proposal) {
        waiting.add(proposal);
        if (phase == Phase.IDLE) {
            chosen = null;
            proceed();
        }
    }

    private void proceed() {
        while (phase == Phase.IDLE && !waiting.isEmpty()) {
            round = take();
            if (round.isEmpty()) {
                return;
            }
            Chosen known = chosen;
            if (known == null || !isOfThisEpoch(known)) {
                prepare();
            } else {
                ballot = known.next();
                continueFrom(known.state());
            }
        }
    }

    /**
     * The next ones, but for those that were given up: their clients know that nothing was done.
     */
    private List<Proposal> take() {
        List<Proposal> taken = new ArrayList<>();
        while (!waiting.isEmpty() && taken.size() < maxInRound()) {
            Proposal next = waiting.remove();
            if (!next.isAnswered()) {
                taken.add(next);
            }
        }
        return taken;
    }

    /** What a majority had promised before the ring changed is void. */
    boolean isOfThisEpoch(Chosen known) {
        return known.next().epoch() == port.epoch();
    }

    int maxInRound() {
        return MAX_IN_ROUND;
    }

    private void prepare() {
        phase = Phase.PREPARING;
        chosen = null;
        promises.clear();
        ballot = port.nextBallot();
        port.ask(new AcceptorRequest.Prepare(ballot));
    }

    /** A replica has answered a request of this proposer's, perhaps of an earlier round. */
    public void answered(NodeId from, AcceptorRequest request, AcceptorReply answer) {
        if (!isAsking(request)) {
            return;
        }
        switch (answer) {
            case AcceptorReply.Known known -> promised(from, known);
            case AcceptorReply.Voted voted -> voted(from, voted);
            case AcceptorReply.Refused _, AcceptorReply.Holds _ -> {}
        }
    }

    private void promised(NodeId from, AcceptorReply.Known known) {
        promises.put(from, known);
        if (port.electorate().isQuorum(promises::containsKey, this::isWhole)) {
            Ballot latest = latest();
            RegisterState state =
                    promises.values().stream()
                            .filter(one -> one.ballot().equals(latest))
                            .map(AcceptorReply.Known::state)
                            .reduce(Proposer::moreForgotten)
                            .orElseThrow();
            dropWithdrawn();
            if (isChosen(latest)) {
                concludeFrom(state);
            } else {
                accept(state);
            }
        }
    }

    private boolean isWhole(NodeId node) {
        AcceptorReply.Known known = promises.get(node);
        return known != null && known.whole();
    }

    private Ballot latest() {
        return promises.values().stream()
                .map(AcceptorReply.Known::ballot)
                .max(Ballot::compareTo)
                .orElseThrow();
    }

    /**
     * States of one ballot are equal, unless nobody has written: each replica has its own floor.
     */
    private static RegisterState moreForgotten(RegisterState one, RegisterState other) {
        return one.memory().forgotten().isAbove(other.memory().forgotten()) ? one : other;
    }

    /** Whether a majority has voted in the ballot, which is the latest of all that were met. */
    boolean isChosen(Ballot latest) {
        return port.electorate()
                .isQuorum(node -> {
                    AcceptorReply.Known known = promises.get(node);
                    return known != null && known.voted() && known.ballot().equals(latest);
                });
    }

    /** The state was just seen to be chosen: where nothing is to be changed, that is the answer. */
    void concludeFrom(RegisterState state) {
        BatchResult judged = BatchResult.of(round, state, ballot, port::clusterMillis);
        if (!mayAnswer(judged, round)) {
            accept(judged);
            return;
        }
        List<Proposal> answered = round;
        end(new Chosen(ballot, state));
        tell(answered, judged.outcomes());
        proceed();
    }

    boolean mayAnswer(BatchResult judged, List<Proposal> proposals) {
        return judged.changesNothing(proposals);
    }

    /** The state was chosen by an earlier round, and others may have changed it since. */
    void continueFrom(RegisterState state) {
        BatchResult judged = BatchResult.of(round, state, ballot, port::clusterMillis);
        if (mayAnswer(judged, round)) {
            List<Proposal> looking = round;
            round = List.of();
            looking.forEach(port::look);
        } else if (judged.lacksValue()) {
            recall(state);
        } else {
            accept(judged);
        }
    }

    /** Takes the values that an outline leaves out from the own replica, which spares a sync. */
    private void recall(RegisterState outline) {
        Ballot promised = ballot;
        phase = Phase.RECALLING;
        chosen = null;
        port.recall(own -> {
            if (phase != Phase.RECALLING || !ballot.equals(promised)) {
                return;
            }
            if (own != null && own.outline().equals(outline) && promised.epoch() == port.epoch()) {
                dropWithdrawn();
                accept(own);
            } else {
                prepare();
            }
        });
    }

    private void dropWithdrawn() {
        round = round.stream().filter(one -> !one.isAnswered()).toList();
    }

    private void accept(RegisterState state) {
        accept(BatchResult.of(round, state, ballot, port::clusterMillis));
    }

    private void accept(BatchResult judged) {
        phase = Phase.ACCEPTING;
        chosen = null;
        judgement = judged;
        judged.effects().forEach(proposal -> proposal.isSent(ballot));
        votes.clear();
        nextPromises.clear();
        next = port.nextBallot();
        port.ask(new AcceptorRequest.Accept(ballot, judged.after(), next));
    }

    private void voted(NodeId from, AcceptorReply.Voted vote) {
        votes.add(from);
        if (vote.nextPromised()) {
            nextPromises.add(from);
        }
        BatchResult judged = judgement;
        if (judged != null && port.electorate().isQuorum(votes::contains)) {
            List<Proposal> answered = round;
            boolean sparesPhase1 = port.electorate().isQuorum(nextPromises::contains);
            end(sparesPhase1 ? new Chosen(next, judged.after()) : null);
            tell(answered, judged.outcomes());
            proceed();
        }
    }

    private void end(@Nullable Chosen known) {
        phase = Phase.IDLE;
        round = List.of();
        judgement = null;
        chosen = known;
    }

    private static void tell(List<Proposal> proposals, List<RegisterResult> outcomes) {
        for (int i = 0; i < proposals.size(); i++) {
            proposals.get(i).answer(outcomes.get(i));
        }
    }

    /** Whether a round is in progress. */
    boolean isBusy() {
        return phase != Phase.IDLE;
    }

    /** Whether answers to this request may still bring the round to its end. */
    public boolean isAsking(AcceptorRequest request) {
        return switch (request) {
            case AcceptorRequest.Prepare(Ballot asked) ->
                    phase == Phase.PREPARING && asked.equals(ballot);
            case AcceptorRequest.Accept accept ->
                    phase == Phase.ACCEPTING && accept.ballot().equals(ballot);
            case AcceptorRequest.Read _,
                    AcceptorRequest.Copy _,
                    AcceptorRequest.Hold _,
                    AcceptorRequest.Drop _ ->
                    false;
        };
    }

    /** The round has come to nothing, for want of answers or since others had promised more. */
    public void beginAgain() {
        if (isBusy()) {
            prepare();
        }
    }

    /**
     * Nobody waits for the proposal any longer. If nobody was asked to vote for it yet, nobody will
     * be.
     */
    public void withdraw(Proposal proposal) {
        proposal.giveUp();
        waiting.remove(proposal);
        if (isBusy() && round.stream().allMatch(Proposal::isAnswered)) {
            end(null);
            proceed();
        }
    }

    /** The round cannot succeed, so its proposals are withdrawn. */
    public void giveUp() {
        List.copyOf(round).forEach(this::withdraw);
    }

    /**
     * Hands over what lets the next round skip phase 1, or null. It omits the value, which the next
     * write replaces. This proposer forgets the ballot, because it may be used only once.
     *
     * <p>Nothing is kept of a state that may be purged. A purge voids the ballot, and also erases
     * the evidence that a write in that ballot had no effect, so the write's outcome would be
     * unknown.
     */
    public @Nullable Chosen suspend() {
        Chosen known = chosen;
        chosen = null;
        return known == null || known.state().mayBeForgotten()
                ? null
                : new Chosen(known.next(), known.state().outline());
    }

    /** Goes on from what {@link #suspend} gave away, before the first proposal. */
    public void resume(Chosen known) {
        chosen = known;
    }
}
