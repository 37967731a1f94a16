package coterie.storage;

import coterie.storage.version.Siblings;
import coterie.storage.version.SiblingsDelta;

/**
 * A {@link Merge} of a record whose older values are omitted. Its result is {@link Change.Differs}
 * if this replica lacks one of them.
 */
public record MergeDelta(SiblingsDelta delta, int copies) implements Update {

    @Override
    public Change apply(RecordLookup held, DotSource dots) {
        Siblings whole = delta.complete(held.siblings());
        return whole == null
                ? Change.Differs.DIFFERS
                : new Merge(new SharedRecord(whole, copies), false).apply(held, dots);
    }

    @Override
    public long sizeBytes() {
        return delta.outline().heapBytes();
    }

    @Override
    public boolean mayUseReserve() {
        return false;
    }
}
