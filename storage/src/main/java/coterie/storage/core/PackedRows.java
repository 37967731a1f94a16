package coterie.storage.core;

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

    /** About what a row takes outside the pack: in the hash table, and in the two orders. */
    static final int INDEX_BYTES = 64;

    private static final int FIRST_SLOTS = 16;

    private final RowArena pack;
    private final KeyedHash hash;
    private final StampedLock lock = new StampedLock();

    /** The hash table, at most half full: a key's newest row, and the key's hash. */
    private long[] slots = new long[FIRST_SLOTS];

    private int[] hashes = new int[FIRST_SLOTS];

    /** Each key's first row, in the order in which they came. */
    private long[] arrived = new long[FIRST_SLOTS / 2];

    private volatile int size;
    private volatile KeyOrder order;

    PackedRows(RowArena pack, KeyedHash hash) {
        this.pack = pack;
        this.hash = hash;
        this.order = new KeyOrder(pack);
    }

    /**
     * Keeps a copy of a row. It takes the room of the key's last one if it fits, so that a key
     * which is written again and again does not fill the memory.
     *
     * @param value null where it is removed
     * @return whether it took that room
     */
    boolean put(byte[] key, @Nullable ByteBuffer value) {
        int hashed = hash.of(key);
        int slot = slotOf(key, hashed);
        long before = slots[slot];
        boolean fits = before != RowArena.NONE && pack.fits(before, value);
        long row = fits ? before : pack.add(key, value);
        long stamp = lock.writeLock();
        try {
            if (fits) {
                pack.replace(row, value);
            }
            slots[slot] = row;
            hashes[slot] = hashed;
            if (before == RowArena.NONE) {
                arrive(row);
            }
        } finally {
            lock.unlockWrite(stamp);
        }
        return fits;
    }

    /** A key's newest row, or {@link RowArena#NONE}. Only where nothing is put meanwhile. */
    long find(byte[] key) {
        return slots[slotOf(key, hash.of(key))];
    }

    /** The slot that has the key, or the free one that would. */
    private int slotOf(byte[] key, int hashed) {
        int mask = slots.length - 1;
        int slot = hashed & mask;
        while (slots[slot] != RowArena.NONE
                && (hashes[slot] != hashed || pack.compare(slots[slot], key) != 0)) {
            slot = (slot + 1) & mask;
        }
        return slot;
    }

    private void arrive(long row) {
        int before = size;
        arrived[before] = row;
        size = before + 1;
        if (size == arrived.length) {
            grow();
        }
    }

    private void grow() {
        long[] larger = new long[2 * slots.length];
        int[] theirHashes = new int[larger.length];
        int mask = larger.length - 1;
        for (int i = 0; i < slots.length; i++) {
            if (slots[i] != RowArena.NONE) {
                int slot = hashes[i] & mask;
                while (larger[slot] != RowArena.NONE) {
                    slot = (slot + 1) & mask;
                }
                larger[slot] = slots[i];
                theirHashes[slot] = hashes[i];
            }
        }
        arrived = Arrays.copyOf(arrived, larger.length / 2);
        slots = larger;
        hashes = theirHashes;
    }

    /**
     * What a reading makes of a key's row, or null where the key has none.
     *
     * @param reading is given the value where it lies, or null where the row is removed; the writer
     *     waits for it, and may overwrite the value afterwards
     */
    <T> @Nullable T get(byte[] key, Function<@Nullable ByteBuffer, T> reading) {
        if (size == 0) {
            return null;
        }
        int hashed = hash.of(key);
        long stamp = lock.readLock();
        try {
            long row = slots[slotOf(key, hashed)];
            return row == RowArena.NONE ? null : reading.apply(pack.value(row));
        } finally {
            lock.unlockRead(stamp);
        }
    }

    /**
     * The order of all keys so far. Several threads may sort the same ones, which does no harm. Its
     * rows stand for their keys alone, since a value may have outgrown its first room.
     */
    KeyOrder order() {
        KeyOrder known = order;
        if (known.size() == size) {
            return known;
        }
        long[] newcomers;
        long stamp = lock.readLock();
        try {
            newcomers = Arrays.copyOfRange(arrived, known.size(), size);
        } finally {
            lock.unlockRead(stamp);
        }
        KeyOrder all = known.with(newcomers);
        order = all;
        return all;
    }

    int size() {
        return size;
    }
}
