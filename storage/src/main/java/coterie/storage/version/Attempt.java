package coterie.storage.version;

import java.util.HexFormat;
import java.util.List;

/**
 * One sending of a client's write. Each attempt gets its own dot, which the client may never learn.
 * A value therefore also stores its attempt, as its <em>tag</em>, and a resend cancels the earlier
 * attempts with a context entry that covers their tags.
 *
 * @param id random, and the same for all attempts of one write
 * @param number counts from 1
 */
public record Attempt(long id, int number) {

    /**
     * A context with this many vector entries takes no further cancellation, because a hot key's
     * context would outgrow the headers that proxies accept.
     */
    public static final int MAX_CONTEXT_ENTRIES = 64;

    public Attempt {
        if (number < 1) {
            throw new IllegalArgumentException(
                    "an attempt's number must be at least 1, but is " + number);
        }
    }

    public boolean isCancelledIn(CausalContext context) {
        return context.covers(toDot(number));
    }

    public boolean areEarlierCancelledIn(CausalContext context) {
        return number == 1 || context.covers(toDot(number - 1));
    }

    /**
     * The entry that cancels the earlier attempts. It is empty if there are none, or the key's
     * context is full.
     */
    public CausalContext cancellationFor(CausalContext context) {
        if (number == 1
                || (context.vector().size() >= MAX_CONTEXT_ENTRIES && !context.covers(toDot(1)))) {
            return CausalContext.EMPTY;
        }
        return CausalContext.of(List.of(toDot(number - 1)), List.of());
    }

    private Dot toDot(int counter) {
        return new Dot(new Actor(id, 1), counter);
    }

    /** The form in which a client sends it. */
    @Override
    public String toString() {
        return HexFormat.of().toHexDigits(id) + '.' + number;
    }
}
