package coterie.replication.shard;

import java.util.random.RandomGenerator;

/**
 * Exponential backoff: a pause that doubles with each failure, up to a limit.
 *
 * @param firstNanos the longest pause after the first failure
 */
public record Backoff(long firstNanos, long maxNanos) {

    /** The pause without jitter, after this many earlier failures. */
    public long ceilingNanos(int failures) {
        boolean overflows = failures >= Long.numberOfLeadingZeros(firstNanos);
        return overflows ? maxNanos : Math.min(firstNanos << failures, maxNanos);
    }

    /** Between half the ceiling and all of it, so that nodes do not all retry at once. */
    public long nanos(int failures, RandomGenerator random) {
        long ceiling = ceilingNanos(failures);
        return ceiling / 2 + random.nextLong(ceiling / 2 + 1);
    }
}
