package coterie.storage;

import coterie.storage.version.CausalContext;
import coterie.storage.version.Siblings;

/**
 * An update that records a key whose name only another replica remembers, as lost to corruption.
 */
public record MarkLost() implements Update {
    @Override
    public Change apply(RecordLookup current, DotSource dotSource) {
        return current instanceof RecordLookup.Found found
                ? new Change.Unchanged(found.record())
                : new Change.Store(
                        new StoredRecord(Siblings.NONE, 1, null, false), CausalContext.EMPTY);
    }

    @Override
    public boolean canUseReservedSpace() {
        return false;
    }
}
