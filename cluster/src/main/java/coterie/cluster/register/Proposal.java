package coterie.cluster.register;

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
