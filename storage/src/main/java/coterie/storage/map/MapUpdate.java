package coterie.storage.map;

import coterie.storage.version.Receipt;
import coterie.storage.version.Value;
import java.util.List;
import java.util.OptionalLong;
import org.jspecify.annotations.Nullable;

/**
 * A client's atomic update of a map. Its removals apply first.
 *
 * @param added the increments, set elements, register values and flags to add, at most one per
 *     {@link MapEntry.Identity}
 * @param removed the set elements and flags to remove
 * @param removedFields the names of the fields to remove, of any kind
 * @param maxBytes the size beyond which the update must not grow the map
 * @param expiresAtMillis the new expiry of the whole map, {@link Value#NEVER} to remove its expiry,
 *     or empty to keep it
 * @param expiresOnlyIfNew whether a map that exists keeps its expiry all the same
 * @param receipt null without a request id, and below cluster version 0.11
 */
public record MapUpdate(
        List<MapEntry> added,
        List<MapEntry> removed,
        List<String> removedFields,
        int maxBytes,
        OptionalLong expiresAtMillis,
        boolean expiresOnlyIfNew,
        @Nullable Receipt receipt) {

    public static final int MAX_ENTRIES = 10_000;

    private static final int MAX_ID_BYTES = 5 << 20;
    private static final long ID_TO_MAP_BYTES_RATIO = 5;

    /** An update that keeps the map's expiry. */
    public MapUpdate(
            List<MapEntry> added,
            List<MapEntry> removed,
            List<String> removedFields,
            int maxBytes) {
        this(added, removed, removedFields, maxBytes, OptionalLong.empty(), false, null);
    }

    public MapUpdate expiringAt(long millis) {
        return new MapUpdate(
                added,
                removed,
                removedFields,
                maxBytes,
                OptionalLong.of(millis),
                expiresOnlyIfNew,
                receipt);
    }

    /** This update with an expiry that applies only to a new map. */
    public MapUpdate keepingExpiry() {
        return new MapUpdate(
                added,
                removed,
                removedFields,
                maxBytes,
                expiresAtMillis,
                expiresAtMillis.isPresent(),
                receipt);
    }

    public MapUpdate withReceipt(@Nullable Receipt newReceipt) {
        return new MapUpdate(
                added,
                removed,
                removedFields,
                maxBytes,
                expiresAtMillis,
                expiresOnlyIfNew,
                newReceipt);
    }

    public boolean assigns() {
        return added.stream().anyMatch(entry -> entry.kind() == MapEntry.Kind.REGISTER);
    }

    public boolean needsClusterTime() {
        return expiresAtMillis.isPresent() || hasRequestId();
    }

    /** The space for request ids, in addition to a map's maximum size. */
    public static int maxIdBytes(int maxBytes) {
        return (int) Math.min(MAX_ID_BYTES, ID_TO_MAP_BYTES_RATIO * maxBytes);
    }

    public boolean hasRemovals() {
        return !removed.isEmpty() || !removedFields.isEmpty();
    }

    public boolean hasRequestId() {
        for (MapEntry entry : added) {
            if (entry.hasRequestId()) {
                return true;
            }
        }
        return false;
    }

    /** About what the added entries take of the heap, each with its objects. */
    public long heapBytes() {
        return added.stream()
                .mapToLong(entry -> 128L + entry.field().length() + entry.text().length())
                .sum();
    }
}
