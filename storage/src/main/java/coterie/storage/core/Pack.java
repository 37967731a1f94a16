package coterie.storage.core;

import coterie.storage.table.Changes;
import java.util.concurrent.locks.StampedLock;
import org.jspecify.annotations.Nullable;

/**
 * Keeps the bytes of many records and rows in few large arrays. What waits seconds for LMDB is too
 * old for a collector's young generation and too young for its old one; an array that is large
 * enough is not copied from one to the other, and has nothing in it that must be looked through.
 */
final class Pack implements Changes.Keeper {

    private static final int FIRST_CHUNK_BYTES = 64 << 10;

    /**
     * ZGC leaves objects above 4 MiB where they are, and gives each a multiple of 2 MiB. This one
     * fills that with its header.
     */
    static final int MAX_CHUNK_BYTES = (6 << 20) - 64;

    /** A record grows by about so much when three more replicas have coordinated a write of it. */
    static final int SPARE_BYTES = 56;

    /**
     * A new array is this part of all so far, and holds at least so many records. So little memory
     * lies unused, which no bound counts.
     */
    private static final int PART = 4;

    private final StampedLock lock = new StampedLock();
    private byte[] chunk = {};
    private int used;
    private long allBytes;
    private long overwrittenBytes;

    /**
     * Keeps a copy of the bytes.
     *
     * @param before what the key has held until now, whose room is used if they fit
     */
    Packed keep(@Nullable Image before, byte[] bytes, int from, int length) {
        if (before instanceof Packed held && held.sizeBytes() >= length) {
            held.take(bytes, from, length);
            overwrittenBytes += length;
            return held;
        }
        Packed packed = room(length + SPARE_BYTES);
        packed.take(bytes, from, length);
        return packed;
    }

    @Override
    public Packed keep(Changes.@Nullable Row before, byte[] value) {
        return keep(before instanceof Packed held ? held : null, value, 0, value.length);
    }

    /** How many bytes have taken the room of others. */
    long overwrittenBytes() {
        return overwrittenBytes;
    }

    private Packed room(int length) {
        int nextBytes = Math.clamp(allBytes / PART, FIRST_CHUNK_BYTES, MAX_CHUNK_BYTES);
        allBytes += length;
        if (length > nextBytes / PART) {
            return new Packed(lock, new byte[length], 0, length);
        }
        if (length > chunk.length - used) {
            chunk = new byte[nextBytes];
            used = 0;
        }
        Packed packed = new Packed(lock, chunk, used, length);
        used += length;
        return packed;
    }
}
