package coterie.storage;

import coterie.storage.version.Actor;
import coterie.storage.version.Siblings;
import org.jspecify.annotations.Nullable;

/**
 * An update that merges another replica's record into the local one. Sibling limits never reject
 * it, because it combines only writes that were already accepted.
 *
 * @param record the other replica's record
 * @param complete whether the record includes everything that every other primary has, which makes
 *     the local record verified again
 */
public record Merge(SharedRecord record, boolean complete) implements Update {

    @Override
    public Change apply(RecordLookup held, DotSource dots) {
        Siblings siblings = record.siblings();
        int copies = record.copies();
        if (siblings.context().greatestCounterOf(dots.incarnation()) > dots.last()) {
            dots.renew();
        }
        if (held instanceof RecordLookup.Missing && siblings.context().isEmpty()) {
            return new Change.Keep(new StoredRecord(Siblings.NONE, copies, null, true));
        }
        Siblings merged = held.siblings().merge(siblings);
        // A damaged record is made again first. "Complete" was said of what stood here before the
        // damage.
        boolean verified = held.verified() || (complete && held instanceof RecordLookup.Found);
        @Nullable Actor actor = null;
        int most = copies;
        if (held instanceof RecordLookup.Found found) {
            StoredRecord here = found.record();
            most = Math.max(copies, here.copies());
            if (most == here.copies()
                    && verified == here.verified()
                    && merged.equals(here.siblings())) {
                return new Change.Keep(here);
            }
            actor = here.actor();
        }
        return new Change.Store(new StoredRecord(merged, most, actor, verified), merged.context());
    }

    @Override
    public long sizeBytes() {
        return record.siblings().heapBytes();
    }

    @Override
    public boolean mayUseReserve() {
        return record.isOfDeletesAlone();
    }
}
