package coterie.storage;

import coterie.storage.version.Tombstone;
import coterie.storage.version.Value;
import org.jspecify.annotations.Nullable;

/**
 * An update that stores the result of the preceding write in the same commit as a hint for another
 * node. The hint does not count towards W.
 *
 * @param value the value of that write
 */
public record StoreWriteAsHint(Value value) implements Update {

    @Override
    public Update after(@Nullable StoredRecord written) {
        return written == null ? this : new StoreHint(written.shared(), false);
    }

    /** Nothing was written that could be kept. */
    @Override
    public Change apply(RecordLookup held, DotSource dots) {
        return Change.Differs.DIFFERS;
    }

    @Override
    public long sizeBytes() {
        return value.sizeBytes();
    }

    @Override
    public boolean mayUseReserve() {
        return value instanceof Tombstone;
    }
}
