package coterie.storage;

/**
 * An update that stores a hint for another node, merging it with any existing hint for the key.
 *
 * <p>If the target's size limit is exceeded, a hint that counts towards W is rejected with {@link
 * UpdateOutcome.Cause#FULL}. Any other hint is dropped with {@link Change.Dropped}, and the same
 * transaction records a pending repair ({@link PendingRepair}).
 *
 * @param record the record to store
 * @param counted whether the acknowledgement counts towards a write's W
 */
public record StoreHint(SharedRecord record, boolean counted) implements Update {

    @Override
    public Change apply(RecordLookup held, DotSource dots) {
        return new Merge(record, false).apply(held, dots);
    }

    /** What has counted once stays counted. */
    @Override
    public boolean countedAfter(boolean before) {
        return before || counted;
    }

    @Override
    public long sizeBytes() {
        return record.siblings().sizeBytes();
    }

    @Override
    public boolean mayUseReserve() {
        return record.isOfDeletesAlone();
    }
}
