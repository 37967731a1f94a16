package coterie.storage;

import coterie.storage.version.Siblings;

/**
 * An update that replaces a record's expired values with tombstones under the same dots. The
 * context is kept, so nothing that those values superseded can return. The engine also removes the
 * index row that led to the update, which may be stale.
 *
 * @param rowMillis the time of that row
 * @param untilMillis values that have expired by this time are freed; at least the row's time
 */
public record FreeExpired(long rowMillis, long untilMillis) implements Update {
    @Override
    public Change apply(RecordLookup held, DotSource dots) {
        if (!(held instanceof RecordLookup.Found(StoredRecord record))
                || record.siblings().nextExpiryMillis() > untilMillis) {
            return Change.Differs.DIFFERS;
        }
        Siblings freed = record.siblings().freeExpired(untilMillis);
        return new Change.Store(
                new StoredRecord(freed, record.copies(), record.actor(), record.verified()),
                freed.context());
    }

    @Override
    public boolean mayUseReserve() {
        return true;
    }
}
