package coterie.storage.update;

import coterie.storage.row.RecordLookup;
import coterie.storage.row.ReplicatedRecord;
import coterie.storage.version.PartialSiblings;
import coterie.storage.version.Siblings;

/**
 * A {@link Merge} of a record that omits the values that the receiver should already have. The
 * result is {@link Change.VersionMismatch} if this replica lacks one of them.
 */
public record MergeDelta(PartialSiblings delta, int replicaCount) implements Update {

    @Override
    public Change apply(RecordLookup current, DotSource dotSource) {
        Siblings fullSiblings = delta.fillInOmittedValues(current.siblings());
        return fullSiblings == null
                ? Change.VersionMismatch.VERSION_MISMATCH
                : new Merge(new ReplicatedRecord(fullSiblings, replicaCount), false)
                        .apply(current, dotSource);
    }

    @Override
    public long sizeBytes() {
        return delta.heapBytes();
    }

    @Override
    public boolean canUseReservedSpace() {
        return false;
    }
}
