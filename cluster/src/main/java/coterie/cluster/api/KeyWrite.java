package coterie.cluster.api;

import coterie.storage.map.MapEntry;
import coterie.storage.map.MapUpdate;
import coterie.storage.version.Content;
import coterie.storage.version.Siblings;
import coterie.storage.version.SiblingsDelta;
import coterie.storage.version.Tombstone;
import coterie.storage.version.Value;
import java.util.List;

/** What a write does to an ordinary key. */
public sealed interface KeyWrite {

    /** Stores content, or a tombstone to delete the key. */
    record Store(Value value) implements KeyWrite {
        public static final Store DELETE = new Store(Tombstone.TOMBSTONE);
    }

    /** Changes some fields of a map. */
    record UpdateMap(MapUpdate update) implements KeyWrite {}

    /**
     * Changes only the expiry of the key's value. The receiving node turns it into a {@link
     * StoreTouched}.
     */
    record Touch(long expiresAtMillis) implements KeyWrite {}

    /** Stores the siblings that a touch has read and changed. */
    record StoreTouched(Siblings siblings) implements KeyWrite {}

    /** A {@link StoreTouched} with only dots and expiries. */
    record StoreTouchedDelta(SiblingsDelta delta) implements KeyWrite {}

    /**
     * Replaces the key's values with these, as a {@link
     * coterie.storage.update.CoordinatedWrite.Restore}.
     */
    record Restore(List<Value> values, long mapExpiresAtMillis) implements KeyWrite {}

    default boolean isDelete() {
        return this instanceof Store(Tombstone _);
    }

    /**
     * Whether it adds values that a resend can replace. An increment is part of a total, and has a
     * request id instead.
     */
    default boolean canBeCancelled() {
        return this instanceof Store(Content _)
                || (this instanceof UpdateMap(MapUpdate update)
                        && !update.added().isEmpty()
                        && update.added().stream()
                                .noneMatch(entry -> entry.kind() == MapEntry.Kind.COUNTER));
    }

    /** False if a full disk accepts the write. */
    default boolean needsSpace() {
        return !isDelete()
                && !(this instanceof UpdateMap(MapUpdate update) && update.added().isEmpty());
    }

    default long expiresAtMillis() {
        return this instanceof Store(Value value) ? value.expiresAtMillis() : Value.NEVER;
    }

    /** About what the write's values take of the heap. */
    default long heapBytes() {
        return switch (this) {
            case Store(Value value) -> value.heapBytes();
            case UpdateMap(MapUpdate update) -> update.heapBytes();
            case Touch _ -> 0;
            case StoreTouched(Siblings siblings) -> siblings.heapBytes();
            case StoreTouchedDelta(SiblingsDelta delta) -> delta.heapBytes();
            case Restore restore -> restore.values().stream().mapToLong(Value::heapBytes).sum();
        };
    }
}
