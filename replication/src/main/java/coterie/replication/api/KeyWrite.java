package coterie.replication.api;

import coterie.storage.map.MapUpdate;
import coterie.storage.version.Tombstone;
import coterie.storage.version.Value;

/** What a write does to an ordinary key. */
public sealed interface KeyWrite {

    /** Stores content, or a tombstone to delete the key. */
    record Store(Value value) implements KeyWrite {
        public static final Store DELETE = new Store(Tombstone.TOMBSTONE);
    }

    /** Changes some fields of a map. */
    record UpdateMap(MapUpdate update) implements KeyWrite {}

    default boolean isDelete() {
        return this instanceof Store(Tombstone _);
    }
}
