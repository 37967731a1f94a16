package coterie.storage.update;

import coterie.storage.map.CounterFolding;
import coterie.storage.map.CounterSubtotalVersion;
import coterie.storage.row.RecordLookup;
import coterie.storage.row.StoredRecord;
import coterie.storage.version.Dot;
import coterie.storage.version.MapExpiry;
import coterie.storage.version.Siblings;
import coterie.storage.version.Value;
import java.util.List;

/**
 * An update that compacts a map's counters by summing ("folding") the subtotals that can no longer
 * change. The engine then indexes the remaining subtotals as candidates for a later fold. The
 * caller must prove that all replicas have agreed to the fold; see {@link CounterFolding}.
 *
 * @param totalsToFold the subtotals to sum and the markers of the expired generations to remove, or
 *     empty to only refresh the index
 * @param clusterMillis the cluster time, which determines whether request ids have expired
 */
public record FoldCounters(List<CounterSubtotalVersion> totalsToFold, long clusterMillis)
        implements Update {

    @Override
    public Change apply(RecordLookup current, DotSource dotSource) {
        if (!(current instanceof RecordLookup.Found(StoredRecord record)) || !record.verified()) {
            return Change.VersionMismatch.VERSION_MISMATCH;
        }
        if (totalsToFold.isEmpty() || record.siblings().isAbsent()) {
            return new Change.Unchanged(record);
        }
        Siblings kept = CounterFolding.withoutConfirmedExpired(record.siblings(), totalsToFold);
        // Do not fold while the map may still hold an expired generation. A sum that mixed expired
        // totals with live ones could not be separated again.
        boolean mayHaveExpired =
                MapExpiry.of(kept.values())
                        .at(
                                clusterMillis == Value.NO_TIME
                                        ? Value.MAX_EXPIRY_MILLIS
                                        : clusterMillis)
                        .hasEndedGeneration();
        Siblings folded = mayHaveExpired ? kept : CounterFolding.fold(kept, totalsToFold);
        if (kept.values().size() < record.siblings().values().size()) {
            // Removing expired entries needs a new dot. Otherwise replicas would have equal
            // contexts but different entries, which a merge reports as divergence.
            Dot dot = CoordinatedWrite.freshDot(current, dotSource);
            Siblings freed = folded.with(folded.context().withAllUpTo(dot), folded.values());
            return new Change.Store(
                    new StoredRecord(freed, record.replicaCount(), dot.actor(), true),
                    freed.context());
        }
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
