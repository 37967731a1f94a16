package coterie.storage;

import coterie.storage.map.Folding;
import coterie.storage.map.TotalVersion;
import coterie.storage.version.Siblings;
import java.util.List;

/**
 * An update that folds totals of a map's counters. The engine then lists the remaining totals
 * again. The caller must prove that all replicas have agreed; see {@link Folding}.
 *
 * @param agreed empty if the totals are only to be listed
 * @param clusterMillis the time by which request ids are judged
 */
public record Fold(List<TotalVersion> agreed, long clusterMillis) implements Update {

    @Override
    public Change apply(RecordLookup held, DotSource dots) {
        if (!(held instanceof RecordLookup.Found(StoredRecord record)) || !record.verified()) {
            return Change.Differs.DIFFERS;
        }
        Siblings folded =
                agreed.isEmpty() ? record.siblings() : Folding.fold(record.siblings(), agreed);
        return folded.equals(record.siblings())
                ? new Change.Keep(record)
                : new Change.Store(
                        new StoredRecord(folded, record.copies(), record.actor(), true),
                        folded.context());
    }

    @Override
    public boolean mayUseReserve() {
        return true;
    }
}
