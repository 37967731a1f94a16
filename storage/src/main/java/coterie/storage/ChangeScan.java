package coterie.storage;

import coterie.ring.Key;
import coterie.storage.version.CausalContext;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * A request for one page of a bucket's keys, in the order of their last synced change. The result
 * is null unless the index belongs to this feed.
 *
 * @param after where to continue, or null to skip to the end
 * @param maxRows the maximum number of entries, 1 to {@link #MAX_ROWS}
 */
public record ChangeScan(
        ChangeFilter filter, long feedId, @Nullable ChangePosition after, int maxRows)
        implements TableScan<ChangeScan.Result> {
    /** The most rows that a page examines, selected or not. */
    public static final int MAX_ROWS = 1_024;

    /**
     * One key.
     *
     * @param context that of its record; empty for a cell
     */
    public record Entry(long position, Key key, Stamp stamp, CausalContext context) {}

    /**
     * One page.
     *
     * @param from the position after which it begins
     * @param to the number of the last row that it covers
     * @param isIndexComplete whether the keys from before the feed all have their rows
     */
    public record Result(
            ChangePosition from,
            List<Entry> entries,
            long to,
            boolean isAtEnd,
            boolean isIndexComplete) {}
}
