package coterie.storage.core.write;

import coterie.ring.Key;
import coterie.storage.map.IdSpace;
import coterie.storage.update.MapWrite;
import coterie.storage.version.Siblings;
import coterie.storage.version.Value;
import java.util.List;
import java.util.SortedMap;
import java.util.concurrent.ConcurrentSkipListMap;

/** Tracks the maps whose space for request ids is nearly full. Only the writer changes it. */
final class IdSpaceWarnings {

    static final int MAX_MAPS = 8;

    /**
     * A map's warning is dropped after this long without an update, because the map is no longer
     * filling up, or has moved to another node.
     */
    static final long MAX_IDLE_MILLIS = 3_600_000;

    private record Warning(IdSpace space, long updatedAtMillis) {
        boolean isCurrent(long nowMillis) {
            return nowMillis - updatedAtMillis <= MAX_IDLE_MILLIS;
        }
    }

    private final SortedMap<Key, Warning> warnings = new ConcurrentSkipListMap<>();

    /**
     * Notes an update that this replica has applied or rejected. Returns whether it adds a warning.
     */
    boolean onUpdate(Key key, MapWrite write, Siblings siblings, long nowMillis) {
        if (!write.update().hasRequestId()
                || !write.idSpace().isNearlyFull(siblings, write.clusterMillis())) {
            return false;
        }
        warnings.values().removeIf(warning -> !warning.isCurrent(nowMillis));
        return (warnings.size() < MAX_MAPS || warnings.containsKey(key))
                && warnings.put(key, new Warning(write.idSpace(), nowMillis)) == null;
    }

    void onStored(Key key, Siblings siblings) {
        Warning warning = warnings.get(key);
        if (warning != null && !warning.space().isNearlyFull(siblings, Value.NO_TIME)) {
            warnings.remove(key);
        }
    }

    /** Thread-safe. */
    List<Key> keys(long nowMillis) {
        return warnings.entrySet().stream()
                .filter(entry -> entry.getValue().isCurrent(nowMillis))
                .map(entry -> entry.getKey())
                .toList();
    }
}
