package coterie.replication.purge;

/**
 * What one pass has left in a partition's index of tombstones, and thus when another is worthwhile.
 *
 * <p>The index is ordered by key hash, so a pass must read all of it, however little is due. The
 * next pass therefore waits until a fixed share is due. A purge then costs a constant number of
 * rows, whatever the retention, and neighbouring purges share their pages on disk.
 */
final class PurgeForecast {

    /**
     * A pass is worthwhile once one row in this many is due. Waits are rounded down to a power of
     * two, so a pass may read up to twice as many rows for each purge.
     */
    static final int ROWS_PER_PURGE = 16;

    /**
     * A pass also starts once this time has passed for each row, however few are due. Scanning at
     * that rate costs almost nothing, and a small index then never waits long.
     */
    static final long IDLE_MILLIS_PER_ROW = 100;

    /** Element i counts the rows that are due between 2^i and 2^(i + 1) ms after the start. */
    private final long[] rowsByWait = new long[Long.SIZE - 1];

    private final long startMillis;
    private long rows;
    private long blockedRows;
    private long oldestBlockedMillis = Long.MAX_VALUE;

    /**
     * @param startMillis when the pass began, by the wall clock
     */
    PurgeForecast(long startMillis) {
        this.startMillis = startMillis;
    }

    /** Adds a row that is too young. */
    void addWaiting(long dueMillis) {
        rows++;
        rowsByWait[
                Long.SIZE - 1 - Long.numberOfLeadingZeros(Math.max(1, dueMillis - startMillis))]++;
    }

    /** Adds a row that is old enough, but lacks a proof or the consent of a replica. */
    void addBlocked(long dueMillis) {
        rows++;
        blockedRows++;
        oldestBlockedMillis = Math.min(oldestBlockedMillis, dueMillis);
    }

    /**
     * @param mayBeUnblocked whether the blocked rows may be purgeable now
     * @param growth the fraction by which the index has grown since the pass, whose new rows may be
     *     due sooner than all others
     */
    boolean isPassWorthwhile(long nowMillis, boolean mayBeUnblocked, double growth) {
        // If the wall clock was set back, new rows may be due long before those in this forecast.
        // The step therefore counts as elapsed time, so that it does not delay the next pass.
        long elapsedMillis = Math.abs(nowMillis - startMillis);
        long dueRows = mayBeUnblocked ? blockedRows : 0;
        for (int i = 0; i < rowsByWait.length && (1L << i) <= elapsedMillis; i++) {
            dueRows += rowsByWait[i];
        }
        return dueRows * ROWS_PER_PURGE >= rows
                || growth * ROWS_PER_PURGE >= 1
                || elapsedMillis >= rows * IDLE_MILLIS_PER_ROW;
    }

    /** How long the oldest blocked row has been due, or 0 if too few are blocked for a pass. */
    long overdueMillis(long nowMillis) {
        boolean isBacklog = blockedRows > 0 && blockedRows * ROWS_PER_PURGE >= rows;
        return isBacklog ? Math.max(0, nowMillis - oldestBlockedMillis) : 0;
    }
}
