package coterie.replication.register;

import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/** A {@link Wish} in progress in a {@link Proposer}. No other proposer ever handles it. */
public final class Proposal {

    private final Wish wish;
    private final Consumer<Outcome> listener;
    private @Nullable Ballot sentIn;
    private boolean isAnswered;

    /**
     * @param listener hears once what became of it
     */
    public Proposal(Wish wish, Consumer<Outcome> listener) {
        this.wish = wish;
        this.listener = listener;
    }

    Wish wish() {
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
        answer(sentIn == null ? Outcome.NotDone.NOT_DONE : Outcome.Unknown.UNKNOWN);
    }

    void answer(Outcome outcome) {
        if (!isAnswered) {
            isAnswered = true;
            listener.accept(outcome);
        }
    }

    boolean isAnswered() {
        return isAnswered;
    }
}
