package coterie.storage.update;

import coterie.storage.row.StoredRecord;
import coterie.storage.version.CausalContext;
import coterie.storage.version.MapPatch;
import org.jspecify.annotations.Nullable;

/** The result of applying an {@link Update} to a record. */
public sealed interface Change {

    /**
     * Stores the record.
     *
     * @param clientContext the context to return to the client, which covers only what that client
     *     has seen
     * @param patch what an update has changed in a large map, if other replicas can apply that
     *     alone
     */
    record Store(StoredRecord record, CausalContext clientContext, @Nullable MapPatch patch)
            implements Change {
        public Store(StoredRecord record, CausalContext clientContext) {
            this(record, clientContext, null);
        }
    }

    /**
     * The record already contains the update, so nothing is written. The record may not be synced
     * yet.
     */
    record Unchanged(StoredRecord record) implements Change {}

    /** The record or hint is removed, or was already absent. */
    enum Remove implements Change {
        REMOVE
    }

    /** The stored version is not the one that the update expected. Nothing is written. */
    enum VersionMismatch implements Change {
        VERSION_MISMATCH,

        /** Corruption has destroyed the record, and the write could hide that loss. */
        LOST_RECORD
    }

    /**
     * A hint that does not count towards W exceeded its target's size limit, or is a large map. Any
     * earlier hint is unchanged, and the same transaction records a pending repair ({@code
     * PendingRepair}).
     */
    enum HintDropped implements Change {
        DROPPED
    }

    /** The update was rejected, and nothing was written. */
    sealed interface WriteRejection extends Change {}

    /** A plain value was written to a map, or a map's update to a plain value. */
    enum WrongType implements WriteRejection {
        WRONG_TYPE
    }

    /** A later attempt of the same write has cancelled this one. */
    enum Cancelled implements WriteRejection {
        CANCELLED
    }

    /** A different write has used the id. */
    enum IdInUse implements WriteRejection {
        ID_IN_USE
    }

    /**
     * The write is a resend, and it is not known whether an earlier attempt has taken effect.
     * Applying it could undo later writes.
     */
    enum UnsafeResend implements WriteRejection {
        UNSAFE_RESEND
    }

    /**
     * A counter has changed since the client's read, and the increments that the read has seen
     * cannot be removed without others.
     */
    enum CounterChanged implements WriteRejection {
        COUNTER_CHANGED
    }

    /**
     * The write would exceed the limit on a key's siblings.
     *
     * @param limit the maximum number of siblings
     */
    record TooManySiblings(int limit) implements WriteRejection {}

    /**
     * The write would exceed the limit on the size of a key's siblings.
     *
     * @param limitBytes the maximum total size of the siblings
     */
    record SiblingsTooLarge(long limitBytes) implements WriteRejection {}

    /**
     * The client's context contains a dot of this shard that the shard never issued.
     *
     * @param lastIssued the counter of the shard's last dot
     */
    record UnissuedDot(long lastIssued) implements WriteRejection {}
}
