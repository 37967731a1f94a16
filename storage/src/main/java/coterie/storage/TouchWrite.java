package coterie.storage;

import coterie.storage.version.CausalContext;
import coterie.storage.version.Dot;
import coterie.storage.version.Siblings;

/**
 * An update that stores a touch at the coordinating replica. The values keep their dots, but the
 * context gains one, so that read repair, sessions, watches and feeds notice the touch like any
 * other write.
 *
 * @param touched the record that was read, with the new expiry
 */
public record TouchWrite(ReplicatedRecord touched) implements Update {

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
                Siblings.of(
                        merged.siblings().context().withAllUpTo(dot), merged.siblings().values());
        CausalContext seen = touched.siblings().context();
        return new Change.Store(
                new StoredRecord(updated, merged.replicaCount(), dot.actor(), merged.verified()),
                updated.values().stream().allMatch(sibling -> seen.covers(sibling.dot()))
                        ? updated.context()
                        : seen.withSingleDot(dot));
    }

    @Override
    public boolean countsTowardsQuorum(boolean wasCounted) {
        return true;
    }

    @Override
    public long sizeBytes() {
        return touched.siblings().sizeBytes();
    }

    @Override
    public boolean canUseReservedSpace() {
        return false;
    }
}
