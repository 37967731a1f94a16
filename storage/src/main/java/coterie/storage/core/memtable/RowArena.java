package coterie.storage.core.memtable;

import coterie.storage.memory.HeapCost;
import java.lang.invoke.MethodHandles;
import java.lang.invoke.VarHandle;
import java.nio.ByteBuffer;
import java.nio.ByteOrder;
import java.util.Arrays;
import org.jspecify.annotations.Nullable;

/**
 * An arena that stores rows in a few large arrays (chunks), and identifies each row by a numeric
 * address. Rows wait seconds for LMDB, which is too long for the garbage collector's young
 * generation and too short for its old one. A sufficiently large array is not copied between the
 * generations, and contains no references to trace.
 *
 * <p>A row consists of a u32 key length, a u32 value capacity, a u32 value length (all bits set if
 * the row is removed), the key, and the space for the value.
 *
 * <p>One thread adds rows and replaces values. Keys never change, so any thread may read them.
 * Reading a value requires the lock of the object that holds its address.
 */
final class RowArena {

    /** No row has this address. */
    static final long NONE = 0;

    /**
     * A chunk of this size fills one region of the heap, so the garbage collector never copies it.
     */
    static final int MAX_CHUNK_BYTES = HeapCost.REGION_BYTES - RowArena.HEADER_MARGIN_BYTES;

    private static final int HEADER_MARGIN_BYTES = 64;

    /**
     * Extra capacity for each value. A record grows by about this much when three more replicas
     * appear in its vector clock.
     */
    static final int VALUE_HEADROOM_BYTES = 56;

    private static final int FIRST_CHUNK_BYTES = 64 << 10;

    /**
     * A new chunk's size is the arena's size divided by this number, and a shared chunk holds at
     * least this many rows. Both rules limit unused space, which no memory limit accounts for.
     */
    private static final int GROWTH_DIVISOR = 4;

    private static final int CAPACITY_OFFSET = Integer.BYTES;
    private static final int LENGTH_OFFSET = 2 * Integer.BYTES;
    private static final int KEY_OFFSET = 3 * Integer.BYTES;
    private static final int REMOVED = -1;

    private static final VarHandle INTS =
            MethodHandles.byteArrayViewVarHandle(int[].class, ByteOrder.nativeOrder());

    /** The first chunk is empty, so that no row has the address {@link #NONE}. */
    private volatile byte[][] chunks = {{}};

    private int currentChunk;
    private int usedInChunk;
    private long bytes;

    /**
     * Stores a copy of a row, and returns its address.
     *
     * @param value the value, or null to mark the row as removed
     */
    long add(byte[] key, @Nullable ByteBuffer value) {
        int capacity =
                value == null || !value.hasRemaining()
                        ? 0
                        : value.remaining() + VALUE_HEADROOM_BYTES;
        long row = allocate(KEY_OFFSET + key.length + capacity);
        byte[] chunk = chunk(row);
        INTS.set(chunk, offset(row), key.length);
        INTS.set(chunk, offset(row) + CAPACITY_OFFSET, capacity);
        System.arraycopy(key, 0, chunk, offset(row) + KEY_OFFSET, key.length);
        replace(row, value);
        return row;
    }

    private long allocate(int length) {
        int nextChunkBytes = Math.clamp(bytes / GROWTH_DIVISOR, FIRST_CHUNK_BYTES, MAX_CHUNK_BYTES);
        if (length > nextChunkBytes / GROWTH_DIVISOR) {
            bytes += HeapCost.ofArray(length);
            return address(addChunk(length), 0);
        }
        bytes += length;
        if (length > chunks[currentChunk].length - usedInChunk) {
            // The heap rounds a large array up to whole regions, so enlarge the chunk to use that
            // space.
            currentChunk =
                    addChunk(
                            (int)
                                    Math.max(
                                            nextChunkBytes,
                                            HeapCost.ofArray(nextChunkBytes)
                                                    - HEADER_MARGIN_BYTES));
            usedInChunk = 0;
        }
        usedInChunk += length;
        return address(currentChunk, usedInChunk - length);
    }

    private int addChunk(int length) {
        byte[][] newChunks = Arrays.copyOf(chunks, chunks.length + 1);
        newChunks[newChunks.length - 1] = new byte[length];
        chunks = newChunks;
        return newChunks.length - 1;
    }

    private static long address(int chunk, int offset) {
        return (long) chunk << Integer.SIZE | offset;
    }

    private byte[] chunk(long row) {
        return chunks[(int) (row >>> Integer.SIZE)];
    }

    private static int offset(long row) {
        return (int) row;
    }

    private static int keyEnd(byte[] chunk, long row) {
        return offset(row) + KEY_OFFSET + (int) INTS.get(chunk, offset(row));
    }

    /** Whether the value fits in the row's capacity. */
    boolean fits(long row, @Nullable ByteBuffer value) {
        return value == null
                || value.remaining() <= (int) INTS.get(chunk(row), offset(row) + CAPACITY_OFFSET);
    }

    /** Overwrites the row's value in place. The new value must fit. */
    void replace(long row, @Nullable ByteBuffer value) {
        if (!fits(row, value)) {
            throw new IllegalArgumentException("the value would overwrite the next row");
        }
        byte[] chunk = chunk(row);
        INTS.set(chunk, offset(row) + LENGTH_OFFSET, value == null ? REMOVED : value.remaining());
        if (value != null) {
            value.get(value.position(), chunk, keyEnd(chunk, row), value.remaining());
        }
    }

    /** Returns a view of the row's value, or null if the row is removed. */
    @Nullable ByteBuffer value(long row) {
        byte[] chunk = chunk(row);
        int length = (int) INTS.get(chunk, offset(row) + LENGTH_OFFSET);
        return length == REMOVED ? null : ByteBuffer.wrap(chunk, keyEnd(chunk, row), length);
    }

    /** A copy of a row's key. */
    byte[] key(long row) {
        byte[] chunk = chunk(row);
        return Arrays.copyOfRange(chunk, offset(row) + KEY_OFFSET, keyEnd(chunk, row));
    }

    /** Compares a row's key with another, as unsigned bytes. */
    int compare(long row, byte[] key) {
        byte[] chunk = chunk(row);
        return Arrays.compareUnsigned(
                chunk, offset(row) + KEY_OFFSET, keyEnd(chunk, row), key, 0, key.length);
    }

    /** Returns what all rows take of the heap. Only the thread that adds rows may call it. */
    long bytes() {
        return bytes;
    }
}
