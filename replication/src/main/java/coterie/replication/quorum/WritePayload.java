package coterie.replication.quorum;

import coterie.cluster.api.KeyWrite;
import coterie.storage.row.StoredRecord;
import coterie.storage.update.Change;
import coterie.storage.version.EntryCounts;
import coterie.storage.version.MapPatch;
import coterie.storage.version.Sibling;
import coterie.storage.version.Siblings;
import coterie.storage.version.SiblingsDelta;
import coterie.storage.version.Value;
import java.util.function.Predicate;

/** The form in which a write goes to the other primaries. Fallbacks always get the whole record. */
sealed interface WritePayload {

    /** A few thousand request ids. See {@link #sparesFallbacks}. */
    long MAX_ID_BYTES_FOR_SPARE_COPIES = 128 << 10;

    StoredRecord record();

    record Whole(StoredRecord record) implements WritePayload {}

    /** The record without the values that the key had before. */
    record Delta(StoredRecord record, SiblingsDelta delta) implements WritePayload {}

    /** The changes to a large map. */
    record Patch(StoredRecord record, MapPatch patch) implements WritePayload {}

    /** Chooses the smallest form. */
    static WritePayload of(Change.Store store, KeyWrite action) {
        if (store.patch() != null) {
            return new Patch(store.record(), store.patch());
        }
        Siblings siblings = store.record().siblings();
        Predicate<Sibling> isKnown =
                sibling ->
                        action instanceof KeyWrite.Store(Value value)
                                ? !sibling.value().equals(value)
                                : store.clientContext().covers(sibling.dot());
        SiblingsDelta delta = null;
        if (action instanceof KeyWrite.StoreTouchedDelta) {
            delta = SiblingsDelta.withTouches(siblings, isKnown);
        } else if (!(action instanceof KeyWrite.Restore)) {
            delta = SiblingsDelta.of(siblings, isKnown);
        }
        return delta == null ? new Whole(store.record()) : new Delta(store.record(), delta);
    }

    /** The siblings that count against the limits of memory and bandwidth. */
    default Siblings sent() {
        return this instanceof Patch(_, MapPatch patch) ? patch.added() : record().siblings();
    }

    /**
     * Whether the write uses a fallback only if W requires it. A fallback would need the whole map
     * with each update, and the request ids of a busy counter take megabytes.
     */
    default boolean sparesFallbacks() {
        return this instanceof Patch
                && EntryCounts.of(record().siblings().values()).idBytes()
                        > MAX_ID_BYTES_FOR_SPARE_COPIES;
    }
}
