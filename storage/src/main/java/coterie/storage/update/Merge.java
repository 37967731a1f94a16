package coterie.storage.update;

import coterie.storage.row.RecordLookup;
import coterie.storage.row.ReplicatedRecord;
import coterie.storage.row.StoredRecord;
import coterie.storage.version.Actor;
import coterie.storage.version.CausalContext;
import coterie.storage.version.Dot;
import coterie.storage.version.Sibling;
import coterie.storage.version.Siblings;
import java.util.List;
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
    public boolean replaces(Dot dot) {
        List<Sibling> values = record.siblings().values();
        return values.size() == 1
                && !values.getFirst().dot().equals(dot)
                && record.siblings().context().covers(dot);
    }

    @Override
    public long sizeBytes() {
        return record.siblings().heapBytes();
    }

    @Override
    public boolean canUseReservedSpace() {
        return record.hasOnlyDeletes();
    }

    /**
     * An update that stores a touch at the coordinating replica. The values keep their dots, but
     * the context gains one, so that read repair, sessions, watches and feeds notice the touch like
     * any other write.
     *
     * @param touched the record that was read, with the new expiry
     */
    public record Touch(ReplicatedRecord touched) implements Update {

        @Override
        public Change apply(RecordLookup current, DotSource dotSource) {
            StoredRecord merged =
                    switch (new Merge(touched, false).apply(current, dotSource)) {
                        case Change.Store store -> store.record();
                        case Change.Unchanged unchanged -> unchanged.record();
                        case Change other ->
                                throw new IllegalStateException("a merge has returned " + other);
                    };
            Dot dot = CoordinatedWrite.freshDot(current, dotSource);
            Siblings updated =
                    merged.siblings()
                            .with(
                                    merged.siblings().context().withAllUpTo(dot),
                                    merged.siblings().values());
            CausalContext seen = touched.siblings().context();
            return new Change.Store(
                    new StoredRecord(
                            updated, merged.replicaCount(), dot.actor(), merged.verified()),
                    updated.values().stream().allMatch(sibling -> sibling.isCoveredBy(seen))
                            ? updated.context()
                            : seen.withSingleDot(dot));
        }

        @Override
        public boolean countsTowardsQuorum(boolean wasCounted) {
            return true;
        }

        @Override
        public long sizeBytes() {
            return touched.siblings().heapBytes();
        }

        @Override
        public boolean canUseReservedSpace() {
            return false;
        }
    }
}
