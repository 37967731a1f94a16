package coterie.features.strong.register;

import coterie.cluster.register.Ballot;
import coterie.cluster.register.Count;
import coterie.cluster.register.RegisterOperation;
import coterie.cluster.register.RegisterResult;
import java.util.Map;
import java.util.TreeMap;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/**
 * A {@link RegisterOperation} in progress in a {@link Proposer}. No other proposer ever handles it.
 */
public final class Proposal {

    private final RegisterOperation operation;
    private final Consumer<RegisterResult> listener;
    private @Nullable Ballot firstSentBallot;
    private boolean isCompleted;

    /**
     * An increment can have another result in each round, and a later round may reveal that any of
     * them has taken effect.
     */
    private @Nullable Map<Ballot, Count> counts;

    /**
     * @param listener receives the result once
     */
    public Proposal(RegisterOperation operation, Consumer<RegisterResult> listener) {
        this.operation = operation;
        this.listener = listener;
    }

    RegisterOperation operation() {
        return operation;
    }

    /**
     * The lowest ballot in which acceptors were asked to vote for this proposal's write, or null.
     */
    @Nullable Ballot firstSentBallot() {
        return firstSentBallot;
    }

    void recordCount(Ballot ballot, Count count) {
        counts = counts == null ? new TreeMap<>() : counts;
        counts.put(ballot, count);
    }

    /** The result of its increment in the round with this ballot, or null for another write. */
    @Nullable Count countIn(Ballot ballot) {
        return counts == null ? null : counts.get(ballot);
    }

    void markSent(Ballot ballot) {
        if (firstSentBallot == null) {
            firstSentBallot = ballot;
        }
    }

    /**
     * Fails the proposal. Its outcome is unknown if its write has already been sent to acceptors.
     */
    void abandon() {
        complete(
                firstSentBallot == null
                        ? RegisterResult.NotDone.NOT_DONE
                        : RegisterResult.Unknown.UNKNOWN);
    }

    void complete(RegisterResult outcome) {
        if (!isCompleted) {
            isCompleted = true;
            listener.accept(outcome);
        }
    }

    boolean isCompleted() {
        return isCompleted;
    }
}
