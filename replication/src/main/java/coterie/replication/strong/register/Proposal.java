package coterie.replication.strong.register;

import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/**
 * A {@link RegisterOperation} in progress in a {@link Proposer}. No other proposer ever handles it.
 */
public final class Proposal {

    private final RegisterOperation wish;
    private final Consumer<RegisterResult> listener;
    private @Nullable Ballot sentIn;
    private boolean isAnswered;

    /**
     * @param listener hears once what became of it
     */
    public Proposal(RegisterOperation wish, Consumer<RegisterResult> listener) {
        this.wish = wish;
        this.listener = listener;
    }

    RegisterOperation wish() {
        return wish;
    }

    /** The lowest ballot in which somebody was asked to vote for its effect, or null. */
    @Nullable Ballot sentIn() {
        return sentIn;
    }

    void isSent(Ballot ballot) {
        if (sentIn == null) {
            sentIn = ballot;
        }
    }

    /** Nobody waits any longer. */
    void giveUp() {
        answer(sentIn == null ? RegisterResult.NotDone.NOT_DONE : RegisterResult.Unknown.UNKNOWN);
    }

    void answer(RegisterResult outcome) {
        if (!isAnswered) {
            isAnswered = true;
            listener.accept(outcome);
        }
    }

    boolean isAnswered() {
        return isAnswered;
    }
}
