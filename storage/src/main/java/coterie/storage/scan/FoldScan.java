package coterie.storage.scan;

import coterie.ring.Key;
import coterie.ring.PartitionId;
import coterie.storage.map.CounterSubtotalVersion;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * A request for one page of a partition's maps whose counters have subtotals that a {@code
 * FoldCounters} could sum.
 *
 * @param key the key at which the previous page ended, or null for the first page
 * @param isSingleKey whether to look up only {@code key} instead of scanning after it
 */
public record FoldScan(PartitionId partition, @Nullable Key key, boolean isSingleKey)
        implements TableScan<Page<FoldScan.Entry, Key>> {

    /**
     * A map whose record is verified.
     *
     * @param commit the number of the commit that indexed the subtotals
     * @param totals the indexed subtotals that have not changed since that commit
     */
    public record Entry(
            Key key, int replicaCount, long commit, List<CounterSubtotalVersion> totals) {}
}
