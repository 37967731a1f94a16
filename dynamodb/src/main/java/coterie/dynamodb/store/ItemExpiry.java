package coterie.dynamodb.store;

import coterie.dynamodb.table.Table;
import coterie.dynamodb.value.AttributeType;
import coterie.dynamodb.value.Item;
import coterie.dynamodb.value.Scalar;
import coterie.storage.version.Content;
import coterie.storage.version.Value;

/**
 * When an item or index entry expires.
 *
 * <p>A time to live can be disabled just before an item is due, and long before the backfill
 * reaches it. Storage therefore keeps the item for another hour, and the table's description says
 * whether it has expired.
 *
 * @param period the {@linkplain Table#timeToLivePeriod period} in which it was written, stored as
 *     the content type. If this is empty, storage itself expires the value when it is due
 */
record ItemExpiry(long dueMillis, String period) {
    static final ItemExpiry NEVER = new ItemExpiry(Value.NEVER, "");

    private static final long RETENTION_MILLIS = 3_600_000;

    /** Entries outlive their item by more than the error of cluster time. */
    private static final long INDEX_ENTRY_EXTRA_MILLIS = 60_000;

    /** Exceeds the error of cluster time, plus the age of a description that is still in use. */
    private static final long UNCERTAIN_MILLIS = 20_000;

    /** DynamoDB ignores an expiry time that is more than five years in the past. */
    private static final long MAX_AGE_MILLIS = 1_826L * 24 * 3_600_000;

    private static final long MAX_DUE_MILLIS =
            Value.MAX_EXPIRY_MILLIS - INDEX_ENTRY_EXTRA_MILLIS - RETENTION_MILLIS;

    /** The expiry with which the item would be written now. */
    static ItemExpiry of(NodeServices node, Table table, Item item) {
        String attribute = table.timeToLiveAttribute();
        if (attribute == null
                || !(item.get(attribute) instanceof Scalar seconds)
                || seconds.type() != AttributeType.N) {
            return NEVER;
        }
        long millis = (long) (seconds.decimal().doubleValue() * 1_000);
        return millis < Math.max(0, table.asOfMillis() - MAX_AGE_MILLIS) || millis > MAX_DUE_MILLIS
                ? NEVER
                : new ItemExpiry(
                        millis, node.retainsExpiredItems() ? table.timeToLivePeriod() : "");
    }

    static ItemExpiry of(Content stored) {
        String period = stored.contentType();
        return new ItemExpiry(stored.expiresAtMillis() - retentionMillis(period), period);
    }

    private static long retentionMillis(String period) {
        return period.isEmpty() ? 0 : RETENTION_MILLIS;
    }

    Content applyTo(byte[] value) {
        return new Content(period, value, dueMillis + retentionMillis(period));
    }

    ItemExpiry ofIndexEntries() {
        return equals(NEVER) ? NEVER : new ItemExpiry(dueMillis + INDEX_ENTRY_EXTRA_MILLIS, period);
    }

    /** Whether a stored item can stay as it is, although it would now be written as given. */
    boolean isEquivalentTo(ItemExpiry wanted, Table table) {
        return dueMillis == wanted.dueMillis
                && (period.isEmpty() || period.equals(table.timeToLivePeriod()));
    }

    boolean hasPassed(Table table) {
        return dueMillis <= table.expiredThroughMillis(period);
    }

    /** Whether it has passed so recently that another node may disagree. */
    boolean hasJustPassed(Table table) {
        return hasPassed(table)
                && dueMillis + UNCERTAIN_MILLIS > table.expiredThroughMillis(period);
    }
}
