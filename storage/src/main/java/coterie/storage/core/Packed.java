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

    /** Makes something of the bytes that shares nothing with them, and bears any bytes. */
    @FunctionalInterface
    private interface Reading<T> {
        T of(byte[] chunk, int at, int length) throws MalformedException;
    }

    /** The lock is taken only where the writer came in between, so that it seldom waits. */
    private <T> T read(Reading<T> reading) {
        long stamp = lock.tryOptimisticRead();
        try {
            T read = reading.of(chunk, at, length);
            if (lock.validate(stamp)) {
                return read;
            }
        } catch (MalformedException _) {
            // It has met half of one record and half of the next.
        }
        stamp = lock.readLock();
        try {
            return reading.of(chunk, at, length);
        } catch (MalformedException impossible) {
            throw new IllegalStateException(impossible);
        } finally {
            lock.unlockRead(stamp);
        }
    }

    @Override
    public byte[] value() {
        return read((bytes, from, count) -> Arrays.copyOfRange(bytes, from, from + count));
    }

    @Override
    public StoredRecord record() {
        return read(
                (bytes, from, count) -> RecordCodec.decode(ByteBuffer.wrap(bytes, from, count)));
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
