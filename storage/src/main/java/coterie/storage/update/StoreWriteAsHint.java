package coterie.storage.update;

import coterie.storage.row.RecordLookup;
import coterie.storage.row.StoredRecord;
import org.jspecify.annotations.Nullable;

/**
 * An update that stores the result of the preceding write in the same commit as a hint for another
 * node. The hint does not count towards W.
 *
 * @param write the preceding write
 */
public record StoreWriteAsHint(Update write) implements Update {

    @Override
    public Update resolve(@Nullable StoredRecord precedingRecord) {
        return precedingRecord == null
                ? this
                : new StoreHint(precedingRecord.toReplicated(), false);
    }

    /** Reached only if the preceding write stored no record, so there is no hint to store. */
    @Override
    public Change apply(RecordLookup current, DotSource dotSource) {
        return Change.VersionMismatch.VERSION_MISMATCH;
    }

    @Override
    public long sizeBytes() {
        return write.sizeBytes();
    }

    @Override
    public boolean canUseReservedSpace() {
        return write.canUseReservedSpace();
    }
}
