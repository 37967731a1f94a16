package coterie.storage.update;

import coterie.storage.row.RecordLookup;
import coterie.storage.row.StoredRecord;
import coterie.storage.version.Siblings;

/**
 * An update that replaces a record's expired values with tombstones under the same write ids
 * (dots). The causal context is kept, so older values that they superseded cannot reappear. The
 * engine also removes the expiry index row that triggered the update, even if that row was stale.
 *
 * @param indexedExpiryMillis the expiry time in that index row
 * @param untilMillis values that have expired by this time are replaced; at least {@code
 *     indexedExpiryMillis}
 */
public record ExpireValues(long indexedExpiryMillis, long untilMillis) implements Update {
    @Override
    public Change apply(RecordLookup current, DotSource dotSource) {
        if (!(current instanceof RecordLookup.Found(StoredRecord record))
                || record.siblings().nextExpiryMillis() > untilMillis) {
            return Change.VersionMismatch.VERSION_MISMATCH;
        }
        Siblings updated = record.siblings().withExpiredAsTombstones(untilMillis);
        return new Change.Store(
                new StoredRecord(updated, record.replicaCount(), record.actor(), record.verified()),
                updated.context());
    }

    @Override
    public boolean canUseReservedSpace() {
        return true;
    }
}
