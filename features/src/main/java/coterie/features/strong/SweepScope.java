package coterie.features.strong;

import coterie.ring.Key;
import coterie.storage.scan.Scan;
import java.util.Arrays;
import java.util.List;
import java.util.SortedSet;
import java.util.TreeSet;
import org.jspecify.annotations.Nullable;

/**
 * The registers of a partition that the next sweep has to examine: some keys and key hashes, and
 * possibly those that it has to find by itself.
 */
final class SweepScope {

    /** Each includes the ones before it. */
    enum Extent {
        TRACKED,
        /**
         * See {@code RegisterDigests.UNSETTLED}. On a node that is not a replica, this means all.
         */
        UNSETTLED,
        ALL
    }

    private static final int INITIAL_CAPACITY = 16;

    /** A key takes about as much memory as this many hashes. */
    static final int KEY_TO_HASH_SIZE_RATIO = 32;

    private final int maxHashes;
    private final SortedSet<Key> keys = new TreeSet<>(Scan.ORDER);

    /**
     * Stored with inverted sign bits, so that they sort in unsigned order. Null if there were too
     * many.
     */
    private long @Nullable [] hashes = new long[INITIAL_CAPACITY];

    private Extent extent = Extent.TRACKED;
    private int size;
    private boolean hasEntireCollection;
    private boolean hasMissedKeys;

    /**
     * @param maxHashes the approximate number of hashes above which they are no longer tracked
     */
    SweepScope(int maxHashes) {
        this.maxHashes = maxHashes;
    }

    void widenTo(Extent wider) {
        extent = wider.compareTo(extent) > 0 ? wider : extent;
    }

    void addHashesAndExtentOf(SweepScope other) {
        widenTo(other.extent());
        hasMissedKeys |= other.hasMissedKeys;
        Arrays.stream(other.hashes()).forEach(this::add);
    }

    Extent extent() {
        return hashes == null && extent == Extent.TRACKED ? Extent.UNSETTLED : extent;
    }

    /**
     * All keys of a collection share one hash, so they are tracked individually while capacity
     * allows.
     *
     * @param mayBorrow whether the scope may exceed its own capacity for keys
     * @return whether {@link #keyCount} has grown
     */
    boolean add(Key key, boolean mayBorrow) {
        if (hashes != null && Key.isWithinOneCollection(key.bucket(), key.bytes())) {
            if (mayBorrow
                    || keys.size() < maxHashes / KEY_TO_HASH_SIZE_RATIO
                    || keys.contains(key)) {
                return keys.add(key);
            }
            hasEntireCollection = true;
        }
        add(key.hash());
        return false;
    }

    void add(long hash) {
        if (hashes != null && size == hashes.length) {
            hashes = compactOrGrow(hashes);
        }
        if (hashes != null) {
            hashes[size++] = hash ^ Long.MIN_VALUE;
        }
    }

    private long @Nullable [] compactOrGrow(long[] array) {
        removeDuplicates(array);
        if (size <= array.length / 2) {
            return array;
        }
        return array.length > maxHashes / 2 ? null : Arrays.copyOf(array, 2 * array.length);
    }

    private void removeDuplicates(long[] array) {
        Arrays.sort(array, 0, size);
        int distinct = 0;
        for (int i = 0; i < size; i++) {
            if (distinct == 0 || array[i] != array[distinct - 1]) {
                array[distinct++] = array[i];
            }
        }
        size = distinct;
    }

    /** The distinct hashes in unsigned order. */
    long[] hashes() {
        if (hashes == null) {
            return new long[0];
        }
        removeDuplicates(hashes);
        return Arrays.stream(hashes, 0, size).map(hash -> hash ^ Long.MIN_VALUE).toArray();
    }

    /** The keys that {@link #hashes} does not cover, in {@link Scan#ORDER}. */
    List<Key> keys() {
        long[] array = hashes;
        if (array == null || keys.isEmpty()) {
            return List.of();
        }
        removeDuplicates(array);
        return keys.stream()
                .filter(key -> Arrays.binarySearch(array, 0, size, key.hash() ^ Long.MIN_VALUE) < 0)
                .toList();
    }

    void setHasMissedKeys() {
        hasMissedKeys = true;
    }

    /** Whether a peer may have missed votes for some of the tracked keys. */
    boolean hasMissedKeys() {
        return hasMissedKeys;
    }

    int keyCount() {
        return keys.size();
    }

    /** Whether a sweep would examine only the registers that were added. */
    boolean isExact() {
        return extent() == Extent.TRACKED && !hasEntireCollection;
    }
}
