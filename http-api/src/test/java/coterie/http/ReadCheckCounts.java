package coterie.http;

import coterie.cluster.status.ReadCheckCount;

/** Builds the results of read checks. */
public final class ReadCheckCounts {
    private ReadCheckCounts() {}

    /** Each check stands for 100 reads, and none is in doubt. */
    public static ReadCheckCount of(
            ReadCheckCount.Setting setting,
            long checked,
            long stale,
            long unknown,
            long missedMillis) {
        return new ReadCheckCount(
                setting,
                checked,
                stale,
                unknown,
                missedMillis,
                ReadCheckCount.Doubts.NONE,
                new ReadCheckCount.Weights(
                        100.0 * checked, 10_000.0 * checked, 100.0 * stale, 100.0 * unknown, 0));
    }
}
