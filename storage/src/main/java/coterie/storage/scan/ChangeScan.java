package coterie.storage.scan;

import coterie.ring.Key;
import coterie.storage.row.Stamp;
import coterie.storage.version.CausalContext;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * A request for one page of a bucket's keys, in the order of their last synced change. The result
 * is null if the bucket's change index was not built for {@code feedId}.
 *
 * @param after the position to resume from, or null to skip to the end
 * @param maxRows the maximum number of entries, 1 to {@link #MAX_ROWS}
 */
public record ChangeScan(
        ChangeFilter filter, long feedId, @Nullable ChangePosition after, int maxRows)
        implements TableScan<ChangeScan.Result> {
    /** The maximum number of rows that a page examines, including rows that the filter excludes. */
    public static final int MAX_ROWS = 1_024;

    /**
     * A changed key.
     *
     * @param context the context of the key's record, or empty for a strong key
     */
    public record Entry(long position, Key key, Stamp stamp, CausalContext context) {}

    /**
     * One page of changes.
     *
     * @param from the position after which the page begins
     * @param to the sequence number of the last row that the page covers
     * @param isIndexComplete whether all keys written before the feed was enabled have been indexed
     */
    public record Result(
            ChangePosition from,
            List<Entry> entries,
            long to,
            boolean isAtEnd,
            boolean isIndexComplete) {}
}
