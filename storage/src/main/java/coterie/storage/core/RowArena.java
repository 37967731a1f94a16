package coterie.storage.core;

import java.lang.invoke.MethodHandles;
import java.lang.invoke.VarHandle;
import java.nio.ByteBuffer;
import java.nio.ByteOrder;
import java.util.Arrays;
import org.jspecify.annotations.Nullable;

/**
 * An arena that stores rows in a few large arrays, and identifies each row by a numeric address.
 * Rows wait seconds for LMDB, which is too long for the garbage collector's young generation and
 * too short for its old one. A sufficiently large array is not copied between the generations, and
 * contains no references to trace.
 *
 * <pre>
 * u32  bytes of the key
 * u32  bytes of room for the value
 * u32  bytes of the value; all bits set where the row is removed
 * …    the key, then the room
 * </pre>
 *
 * <p>One thread adds rows and replaces values. Keys never change, so any thread may read them.
 * Reading a value requires the lock of the object that holds its address.
 */
final class RowArena {

    /** No row has this address. */
    static final long NONE = 0;

    /**
     * ZGC leaves objects above 4 MiB where they are, and gives each a multiple of 2 MiB. This one
     * fills that with its header.
     */
    static final int MAX_CHUNK_BYTES = (6 << 20) - 64;

    /** A record grows by about so much when three more replicas have coordinated a write of it. */
    static final int VALUE_HEADROOM_BYTES = 56;

    private static final int FIRST_CHUNK_BYTES = 64 << 10;

    /**
     * A new array is this part of all so far, and holds at least so many rows. So little memory
     * lies unused, which no bound counts.
     */
    private static final int GROWTH_DIVISOR = 4;

    private static final int CAPACITY_OFFSET = Integer.BYTES;
    private static final int LENGTH_OFFSET = 2 * Integer.BYTES;
    private static final int KEY_OFFSET = 3 * Integer.BYTES;
    private static final int REMOVED = -1;

    private static final VarHandle INTS =
            MethodHandles.byteArrayViewVarHandle(int[].class, ByteOrder.nativeOrder());

    /** The first one is empty, so that no row has the address {@link #NONE}. */
    private volatile byte[][] chunks = {{}};

    private int currentChunk;
    private int usedInChunk;
    private long bytes;

    /**
     * Keeps a copy of a row, and returns its address.
     *
     * @param value null where it is removed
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
        bytes += length;
        if (length > nextChunkBytes / GROWTH_DIVISOR) {
            return address(addChunk(length), 0);
        }
        if (length > chunks[currentChunk].length - usedInChunk) {
            currentChunk = addChunk(nextChunkBytes);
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

    /** Whether a row has room for another value. */
    boolean fits(long row, @Nullable ByteBuffer value) {
        return value == null
                || value.remaining() <= (int) INTS.get(chunk(row), offset(row) + CAPACITY_OFFSET);
    }

    /** Puts a copy of a value, which must fit, in the place of a row's own. */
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

    /** A row's value where it lies, or null if the row is removed. */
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

    /** What all rows take. Asked by the thread that adds them. */
    long bytes() {
        return bytes;
    }
}
