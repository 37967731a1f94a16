package coterie.storage;

import coterie.ring.Key;
import coterie.ring.PartitionId;
import coterie.storage.map.CounterSubtotalVersion;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * A request for one page of a partition's maps that have totals to fold.
 *
 * @param key the key at which the previous page ended, or null for the first page
 * @param isSingleKey whether the page is to have that key instead, and no other
 */
public record FoldScan(PartitionId partition, @Nullable Key key, boolean isSingleKey)
        implements TableScan<Page<FoldScan.Entry, Key>> {

    /**
     * One map whose record is verified.
     *
     * @param commit the number of the commit that listed its totals
     * @param totals the listed totals that are unchanged
     */
    public record Entry(
            Key key, int replicaCount, long commit, List<CounterSubtotalVersion> totals) {}
}
