package coterie.storage.version;

import coterie.ring.KeyHash;
import java.util.HexFormat;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * One sending of a client's write. Each attempt gets its own dot, which the client may never learn.
 * A value therefore also stores its attempt, as its <em>tag</em>, and a resend cancels the earlier
 * attempts with a context entry that covers their tags.
 *
 * @param id random, and the same for all attempts of one write
 * @param number counts from 1
 * @param digest identifies what the write does, so that another write with the same id is detected.
 *     It is 0 below cluster version 0.11, and a key then does not remember the write among its
 *     {@link FinishedWrites}
 * @param overwrites whether the write has read the key from a quorum, and replaces what it found
 */
public record Attempt(long id, int number, int digest, boolean overwrites) {

    public static final int DIGEST_MASK = 0xFF_FFFF;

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

    public Attempt(long id, int number) {
        this(id, number, 0, false);
    }

    /** This attempt as that of a write of the value. A touch has no value. */
    public Attempt describing(@Nullable Value value, boolean isOverwrite) {
        int hash =
                switch (value) {
                    case null -> 0;
                    case Tombstone _ -> 1;
                    case Content content -> content.hashCode();
                };
        return new Attempt(id, number, 1 + Math.floorMod(hash, DIGEST_MASK), isOverwrite);
    }

    public boolean hasDigest() {
        return digest != 0;
    }

    /** Identifies the write in all its attempts: 40 bits of a hash of the id, and the digest. */
    public long fingerprint() {
        return (KeyHash.ofNumbers(id, 0) & ~(long) DIGEST_MASK) | digest;
    }

    public boolean isResend() {
        return number > 1;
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
