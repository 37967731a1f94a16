package coterie.storage.core.memtable;

import coterie.storage.core.tables.KeyedHash;
import java.nio.ByteBuffer;
import java.util.Arrays;
import java.util.concurrent.locks.StampedLock;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;

/**
 * A map from keys to the rows of one table in a {@link RowArena}. One thread writes, and any thread
 * may read. It allocates no object per row, because the garbage collector would visit hundreds of
 * thousands in each cycle, and requests would queue meanwhile.
 *
 * <p>Point reads use a hash table with linear probing. Only scans need the key order, and they are
 * rare, so new keys are sorted only when a scan begins.
 */
final class PackedRows {

    /**
     * The estimated memory for each row outside the arena: in the hash table, the insertion order
     * and the key order.
     */
    static final int INDEX_BYTES_PER_ROW = 64;

    private static final int INITIAL_SLOTS = 16;

    private final RowArena arena;
    private final KeyedHash hash;
    private final StampedLock lock = new StampedLock();

    /**
     * The hash table, which is at most half full. It holds the address of each key's latest row,
     * and {@code hashes} holds the key's hash.
     */
    private long[] slots = new long[INITIAL_SLOTS];

    private int[] hashes = new int[INITIAL_SLOTS];

    /** The address of each key's first row, in insertion order. */
    private long[] insertionOrder = new long[INITIAL_SLOTS / 2];

    private boolean isShared;
    private volatile int size;
    private volatile SortedKeyIndex sortedIndex;

    PackedRows(RowArena arena, KeyedHash hash) {
        this.arena = arena;
        this.hash = hash;
        this.sortedIndex = new SortedKeyIndex(arena);
    }

    /**
     * Returns a copy that later writes do not change. The two share their rows, so from now on no
     * row is overwritten in place. Only the writing thread may call it.
     */
    PackedRows snapshot() {
        isShared = true;
        PackedRows copy = new PackedRows(arena, hash);
        copy.slots = slots.clone();
        copy.hashes = hashes.clone();
        copy.insertionOrder = insertionOrder.clone();
        copy.sortedIndex = sortedIndex;
        copy.size = size;
        return copy;
    }

    /**
     * Stores a copy of a row. It overwrites the key's previous row in place if it fits, so that a
     * hot key does not fill the arena.
     *
     * @param value the value, or null to mark the row as removed
     * @return whether the row was overwritten in place
     */
    boolean put(byte[] key, @Nullable ByteBuffer value) {
        int keyHash = hash.of(key);
        int slot = slotOf(key, keyHash);
        long previousRow = slots[slot];
        boolean fits = !isShared && previousRow != RowArena.NONE && arena.fits(previousRow, value);
        long row = fits ? previousRow : arena.add(key, value);
        long stamp = lock.writeLock();
        try {
            if (fits) {
                arena.replace(row, value);
            }
            slots[slot] = row;
            hashes[slot] = keyHash;
            if (previousRow == RowArena.NONE) {
                recordNewKey(row);
            }
        } finally {
            lock.unlockWrite(stamp);
        }
        return fits;
    }

    /**
     * Returns the address of the key's latest row, or {@link RowArena#NONE}. Must not run
     * concurrently with {@link #put}.
     */
    long find(byte[] key) {
        return slots[slotOf(key, hash.of(key))];
    }

    /** Returns the key's slot, or the free slot in which to insert it. */
    private int slotOf(byte[] key, int keyHash) {
        int mask = slots.length - 1;
        int slot = keyHash & mask;
        while (slots[slot] != RowArena.NONE
                && (hashes[slot] != keyHash || arena.compare(slots[slot], key) != 0)) {
            slot = (slot + 1) & mask;
        }
        return slot;
    }

    private void recordNewKey(long row) {
        int index = size;
        insertionOrder[index] = row;
        size = index + 1;
        if (size == insertionOrder.length) {
            grow();
        }
    }

    private void grow() {
        long[] newSlots = new long[2 * slots.length];
        int[] newHashes = new int[newSlots.length];
        int mask = newSlots.length - 1;
        for (int i = 0; i < slots.length; i++) {
            if (slots[i] != RowArena.NONE) {
                int slot = hashes[i] & mask;
                while (newSlots[slot] != RowArena.NONE) {
                    slot = (slot + 1) & mask;
                }
                newSlots[slot] = slots[i];
                newHashes[slot] = hashes[i];
            }
        }
        insertionOrder = Arrays.copyOf(insertionOrder, newSlots.length / 2);
        slots = newSlots;
        hashes = newHashes;
    }

    /**
     * Returns the key's decoded row, or null if there is no row.
     *
     * @param decoder receives a view of the value, or null if the row is removed; it runs under the
     *     read lock, and must not keep the view
     */
    <T> @Nullable T get(byte[] key, Function<@Nullable ByteBuffer, T> decoder) {
        if (size == 0) {
            return null;
        }
        int keyHash = hash.of(key);
        long stamp = lock.readLock();
        try {
            long row = slots[slotOf(key, keyHash)];
            return row == RowArena.NONE ? null : decoder.apply(arena.value(row));
        } finally {
            lock.unlockRead(stamp);
        }
    }

    /**
     * Returns the sorted index of all keys so far. Concurrent callers may sort the same keys, which
     * is harmless. Use the index's rows only for their keys, because a value that grew may have
     * moved to another row.
     */
    SortedKeyIndex sortedIndex() {
        SortedKeyIndex cachedIndex = sortedIndex;
        if (cachedIndex.size() == size) {
            return cachedIndex;
        }
        long[] newRows;
        long stamp = lock.readLock();
        try {
            newRows = Arrays.copyOfRange(insertionOrder, cachedIndex.size(), size);
        } finally {
            lock.unlockRead(stamp);
        }
        SortedKeyIndex newIndex = cachedIndex.withRows(newRows);
        sortedIndex = newIndex;
        return newIndex;
    }

    int size() {
        return size;
    }
}
