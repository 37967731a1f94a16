package coterie.ring;

import java.util.Locale;

/**
 * An inclusive range of key hashes, compared as unsigned 64-bit numbers.
 *
 * @param first the smallest hash of the range
 * @param last the greatest hash of the range, not below {@code first}
 */
public record HashRange(long first, long last) {

    /**
     * @throws IllegalArgumentException if the last hash is below the first
     */
    public HashRange {
        if (Long.compareUnsigned(first, last) > 0) {
            throw new IllegalArgumentException(
                    String.format(Locale.ROOT, "range from %016x to %016x is empty", first, last));
        }
    }

    public boolean contains(long hash) {
        return Long.compareUnsigned(first, hash) <= 0 && Long.compareUnsigned(hash, last) <= 0;
    }

    @Override
    public String toString() {
        return String.format(Locale.ROOT, "%016x..%016x", first, last);
    }
}
