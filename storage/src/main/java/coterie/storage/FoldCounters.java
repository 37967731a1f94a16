package coterie.storage;

import coterie.storage.map.CounterFolding;
import coterie.storage.map.CounterSubtotalVersion;
import coterie.storage.version.Siblings;
import java.util.List;

/**
 * An update that compacts a map's counters by summing ("folding") the subtotals that can no longer
 * change. The engine then indexes the remaining subtotals as candidates for a later fold. The
 * caller must prove that all replicas have agreed to the fold; see {@link CounterFolding}.
 *
 * @param totalsToFold the subtotals to sum, or empty to only refresh the index
 * @param clusterMillis the cluster time, which determines whether request ids have expired
 */
public record FoldCounters(List<CounterSubtotalVersion> totalsToFold, long clusterMillis)
        implements Update {

    @Override
    public Change apply(RecordLookup current, DotSource dotSource) {
        if (!(current instanceof RecordLookup.Found(StoredRecord record)) || !record.verified()) {
            return Change.VersionMismatch.VERSION_MISMATCH;
        }
        Siblings folded =
                totalsToFold.isEmpty()
                        ? record.siblings()
                        : CounterFolding.fold(record.siblings(), totalsToFold);
        return folded.equals(record.siblings())
                ? new Change.Unchanged(record)
                : new Change.Store(
                        new StoredRecord(folded, record.replicaCount(), record.actor(), true),
                        folded.context());
    }

    @Override
    public boolean canUseReservedSpace() {
        return true;
    }
}
