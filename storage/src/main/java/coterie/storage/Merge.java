package coterie.storage;

import coterie.storage.version.Actor;
import coterie.storage.version.Siblings;
import org.jspecify.annotations.Nullable;

/**
 * An update that merges another replica's record into the local one. Sibling limits never reject
 * it, because it combines only writes that were already accepted.
 *
 * @param record the other replica's record
 * @param coversAllPrimaries whether the record includes everything that every other primary has,
 *     which makes the local record verified again
 */
public record Merge(ReplicatedRecord record, boolean coversAllPrimaries) implements Update {

    @Override
    public Change apply(RecordLookup current, DotSource dotSource) {
        Siblings siblings = record.siblings();
        int replicaCount = record.replicaCount();
        if (siblings.context().greatestCounterOf(dotSource.incarnation())
                > dotSource.lastCounter()) {
            dotSource.renewIncarnation();
        }
        if (current instanceof RecordLookup.Missing && siblings.context().isEmpty()) {
            return new Change.Unchanged(new StoredRecord(Siblings.NONE, replicaCount, null, true));
        }
        Siblings merged = current.siblings().merge(siblings);
        // A merge into a corrupt record only recreates it as unverified, because coversAllPrimaries
        // was determined before the corruption.
        boolean verified =
                current.verified() || (coversAllPrimaries && current instanceof RecordLookup.Found);
        @Nullable Actor actor = null;
        int maxReplicaCount = replicaCount;
        if (current instanceof RecordLookup.Found found) {
            StoredRecord localRecord = found.record();
            maxReplicaCount = Math.max(replicaCount, localRecord.replicaCount());
            if (maxReplicaCount == localRecord.replicaCount()
                    && verified == localRecord.verified()
                    && merged.equals(localRecord.siblings())) {
                return new Change.Unchanged(localRecord);
            }
            actor = localRecord.actor();
        }
        return new Change.Store(
                new StoredRecord(merged, maxReplicaCount, actor, verified), merged.context());
    }

    @Override
    public long sizeBytes() {
        return record.siblings().heapBytes();
    }

    @Override
    public boolean canUseReservedSpace() {
        return record.hasOnlyDeletes();
    }
}
