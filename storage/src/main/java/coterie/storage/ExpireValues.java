package coterie.storage;

import coterie.storage.version.Siblings;

/**
 * An update that replaces a record's expired values with tombstones under the same dots. The
 * context is kept, so nothing that those values superseded can return. The engine also removes the
 * index row that led to the update, which may be stale.
 *
 * @param indexedExpiryMillis the time of that row
 * @param untilMillis values that have expired by this time are freed; at least the row's time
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
