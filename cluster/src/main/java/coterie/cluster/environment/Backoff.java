package coterie.cluster.environment;

import java.util.random.RandomGenerator;

/**
 * Exponential backoff: a pause that doubles with each failure, up to a limit.
 *
 * @param initialDelayNanos the longest pause after the first failure
 */
public record Backoff(long initialDelayNanos, long maxNanos) {

    /** The pause without jitter, after this many earlier failures. */
    public long maxDelayNanos(int failures) {
        boolean overflows = failures >= Long.numberOfLeadingZeros(initialDelayNanos);
        return overflows ? maxNanos : Math.min(initialDelayNanos << failures, maxNanos);
    }

    /**
     * Returns between half and all of the maximum delay, so that nodes do not all retry at once.
     */
    public long jitteredDelayNanos(int failures, RandomGenerator random) {
        long ceiling = maxDelayNanos(failures);
        return ceiling / 2 + random.nextLong(ceiling / 2 + 1);
    }
}
