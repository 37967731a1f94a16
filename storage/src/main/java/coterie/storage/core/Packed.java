package coterie.storage.core;

import coterie.storage.StoredRecord;
import coterie.storage.codec.MalformedException;
import coterie.storage.codec.RecordCodec;
import coterie.storage.table.Changes;
import coterie.storage.table.Table;
import java.nio.ByteBuffer;
import java.util.Arrays;
import java.util.Objects;
import java.util.concurrent.locks.StampedLock;

/**
 * A record, or a row of a side table, that waits for LMDB in a {@link Pack}, as the bytes that will
 * stand there. The key's next one takes the same room if it fits, so that a key which is written
 * again and again does not fill the overlay. The pack's lock keeps a reader from seeing half of
 * each.
 */
final class Packed implements Image, Changes.Row {
    private final StampedLock lock;
    private final byte[] chunk;
    private final int at;
    private final int roomBytes;
    private int length;

    /** Room in which nothing stands yet. */
    Packed(StampedLock lock, byte[] chunk, int at, int roomBytes) {
        this.lock = lock;
        this.chunk = chunk;
        this.at = at;
        this.roomBytes = roomBytes;
    }

    /** Takes a copy of these bytes, which must fit, in the place of its own. */
    void take(byte[] bytes, int from, int newLength) {
        Objects.checkFromIndexSize(0, newLength, roomBytes);
        long stamp = lock.writeLock();
        try {
            System.arraycopy(bytes, from, chunk, at, newLength);
            length = newLength;
        } finally {
            lock.unlockWrite(stamp);
        }
    }

    /** A copy. The lock is taken only where the writer came in between, so that it seldom waits. */
    @Override
    public byte[] value() {
        long stamp = lock.tryOptimisticRead();
        byte[] copy = Arrays.copyOfRange(chunk, at, at + length);
        if (lock.validate(stamp)) {
            return copy;
        }
        stamp = lock.readLock();
        try {
            return Arrays.copyOfRange(chunk, at, at + length);
        } finally {
            lock.unlockRead(stamp);
        }
    }

    @Override
    public StoredRecord record() {
        try {
            return RecordCodec.decode(ByteBuffer.wrap(value()));
        } catch (MalformedException impossible) {
            throw new IllegalStateException(impossible);
        }
    }

    @Override
    public boolean isRemoved() {
        return false;
    }

    @Override
    public long sizeBytes() {
        return roomBytes;
    }

    /** Puts its bytes into a table. Only once its overlay is frozen. */
    void store(SortedTables.Transaction transaction, Table table, byte[] key) {
        transaction.put(table, key, chunk, at, length);
    }
}
