package coterie.storage.map;

import coterie.storage.version.EntryCounts;
import coterie.storage.version.Siblings;

/**
 * The limits on the entries of a map that hold request ids, and on its records of removed counters.
 * Only a fold frees either, and folds wait while a member is down.
 */
public record IdSpace(int maxEntries, long maxBytes) {

    public static final int WARNING_PERCENT = 75;

    /**
     * A map may have one entry with request ids for each this many bytes of its space for ids. Ids
     * that are spread over many counters take a block each. Without this limit, the maps from both
     * sides of a network partition might not fit into one frame with their dots.
     */
    private static final int BYTES_PER_BLOCK = 28;

    public static IdSpace of(int maxMapBytes) {
        int maxBytes = MapUpdate.maxIdBytes(maxMapBytes);
        return new IdSpace(
                Math.max(2 * MapUpdate.MAX_ENTRIES, maxBytes / BYTES_PER_BLOCK), maxBytes);
    }

    /**
     * Whether the map's request ids nearly fill this space. Expired entries do not count, because
     * an update drops them if it needs their space.
     */
    public boolean isNearlyFull(Siblings siblings, long nowMillis) {
        return isNearlyFull(siblings) && isNearlyFull(siblings.withoutExpiredEntries(nowMillis));
    }

    private boolean isNearlyFull(Siblings siblings) {
        return isUsedTo(WARNING_PERCENT, EntryCounts.of(siblings.values()));
    }

    public boolean isFull(EntryCounts counts) {
        return isUsedTo(100, counts);
    }

    private boolean isUsedTo(int percent, EntryCounts counts) {
        return 100L * (counts.idEntries() + counts.removals()) / maxEntries >= percent
                || 100 * usedBytes(counts) >= percent * maxBytes;
    }

    public static long usedBytes(EntryCounts counts) {
        return counts.idBytes() + counts.receiptBytes() + counts.removalBytes();
    }
}
