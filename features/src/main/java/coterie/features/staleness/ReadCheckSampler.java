package coterie.features.staleness;

import java.util.HashMap;
import java.util.Map;

/**
 * Decides with which probability a shard checks a read. It exceeds the configured share in buckets
 * with little traffic, which would otherwise need days for a useful bound.
 *
 * <p>The probability depends only on earlier reads. So an estimate in which each check stands for
 * the inverse of its probability is unbiased, however the rate changes (Horvitz and Thompson,
 * 1952).
 */
final class ReadCheckSampler {

    /**
     * Each minute, this many reads of a bucket are all checked. After them, its k-th read is
     * checked with the probability {@code CERTAIN_READS / k}. At one read a second or more, a
     * minute's checks are worth 48 to 60 uniformly sampled ones, and 381 fresh ones show that 99%
     * of reads are fresh.
     */
    static final int CERTAIN_READS = 30;

    /** A minute's limit on the expected checks beyond the configured share. */
    static final int MAX_EXTRA_CHECKS = 3_000;

    private static final int PERCENT = 100;

    /**
     * The reads of each bucket in this minute. A bucket's first read is charged as an extra check,
     * so {@code MAX_EXTRA_CHECKS} also limits the size of this map.
     */
    private final Map<String, int[]> readsByBucket = new HashMap<>();

    private long currentMinute;
    private int spentPercent;

    /** Counts a read, and returns the probability of its check in percent. */
    int nextPercent(String bucket, int configuredPercent, long minute) {
        if (minute != currentMinute) {
            currentMinute = minute;
            readsByBucket.clear();
            spentPercent = 0;
        }
        if (spentPercent >= MAX_EXTRA_CHECKS * PERCENT || configuredPercent == PERCENT) {
            return configuredPercent;
        }
        int[] reads = readsByBucket.computeIfAbsent(bucket, _ -> new int[1]);
        int percent = Math.clamp(CERTAIN_READS * PERCENT / ++reads[0], configuredPercent, PERCENT);
        spentPercent += reads[0] == 1 ? PERCENT : percent - configuredPercent;
        return percent;
    }
}
