package coterie.replication.strong;

import java.util.Arrays;
import org.jspecify.annotations.Nullable;

/** The registers of a partition that the next sweep has to examine: some key hashes, or all. */
final class SweepScope {

    private static final int INITIAL_CAPACITY = 16;

    private final int maxHashes;

    /** With inverted sign bits, so that they sort in unsigned order. Null stands for all. */
    private long @Nullable [] hashes = new long[INITIAL_CAPACITY];

    private int size;

    /**
     * @param maxHashes with about so many, it covers the whole partition instead
     */
    SweepScope(int maxHashes) {
        this.maxHashes = maxHashes;
    }

    void addAll() {
        hashes = null;
    }

    void add(long hash) {
        if (hashes != null && size == hashes.length) {
            hashes = withRoom(hashes);
        }
        if (hashes != null) {
            hashes[size++] = hash ^ Long.MIN_VALUE;
        }
    }

    private long @Nullable [] withRoom(long[] full) {
        removeDuplicates(full);
        if (size <= full.length / 2) {
            return full;
        }
        return full.length > maxHashes / 2 ? null : Arrays.copyOf(full, 2 * full.length);
    }

    private void removeDuplicates(long[] all) {
        Arrays.sort(all, 0, size);
        int distinct = 0;
        for (int i = 0; i < size; i++) {
            if (distinct == 0 || all[i] != all[distinct - 1]) {
                all[distinct++] = all[i];
            }
        }
        size = distinct;
    }

    /** The distinct hashes in unsigned order, or null for the whole partition. */
    long @Nullable [] hashes() {
        if (hashes == null) {
            return null;
        }
        removeDuplicates(hashes);
        return Arrays.stream(hashes, 0, size).map(hash -> hash ^ Long.MIN_VALUE).toArray();
    }
}
