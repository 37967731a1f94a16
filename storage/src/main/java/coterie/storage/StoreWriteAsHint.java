package coterie.storage;

import org.jspecify.annotations.Nullable;

/**
 * An update that stores the result of the preceding write in the same commit as a hint for another
 * node. The hint does not count towards W.
 *
 * @param write the preceding write
 */
public record StoreWriteAsHint(Update write) implements Update {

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
        return write.sizeBytes();
    }

    @Override
    public boolean mayUseReserve() {
        return write.mayUseReserve();
    }
}
