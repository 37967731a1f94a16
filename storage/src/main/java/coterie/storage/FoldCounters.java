package coterie.storage;

import coterie.storage.map.CounterFolding;
import coterie.storage.map.CounterSubtotalVersion;
import coterie.storage.version.Siblings;
import java.util.List;

/**
 * An update that folds totals of a map's counters. The engine then lists the remaining totals
 * again. The caller must prove that all replicas have agreed; see {@link CounterFolding}.
 *
 * @param totalsToFold empty if the totals are only to be listed
 * @param clusterMillis the time by which request ids are judged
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
