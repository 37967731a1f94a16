package coterie.storage.scan;

import coterie.ring.Key;
import coterie.ring.PartitionId;
import coterie.storage.row.RecordLookup;
import coterie.storage.update.ExpectedVersion;
import coterie.storage.update.Purge;
import coterie.storage.version.CausalContext;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * A request for what can be purged of some keys of a partition, according to their synced records.
 * The result omits the keys that have nothing to purge.
 */
public record PurgeLookup(PartitionId partition, List<Key> keys)
        implements TableScan<List<PurgeLookup.Entry>> {

    /** The purgeable part of a record, and the index row that says since when it has had it. */
    public record Entry(TombstoneScan.Entry indexed, Purge purge, int replicaCount) {

        /** Returns null unless the record is verified, and still has what the row describes. */
        public static @Nullable Entry of(TombstoneScan.Entry indexed, RecordLookup lookup) {
            if (!(lookup instanceof RecordLookup.Found(var record)) || !record.verified()) {
                return null;
            }
            CausalContext prunable =
                    record.siblings().prunableEntries().commonEntries(indexed.prunableEntries());
            boolean purgesEntireRecord = indexed.prunableEntries().isEmpty();
            if (purgesEntireRecord ? !Purge.hasOnlyTombstones(record) : prunable.isEmpty()) {
                return null;
            }
            Purge purge = new Purge(ExpectedVersion.of(indexed.key(), record), prunable);
            return new Entry(indexed, purge, record.replicaCount());
        }
    }
}
