package coterie.storage.core;

import coterie.storage.StoredRecord;
import coterie.storage.codec.MalformedException;
import coterie.storage.codec.RecordCodec;
import coterie.storage.table.Table;
import java.nio.ByteBuffer;
import java.util.Arrays;
import java.util.Objects;
import java.util.concurrent.locks.StampedLock;

/** A record in an overlay. */
sealed interface Image {

    /** The record. */
    StoredRecord record();

    /** About what it takes in memory and on disk. */
    long sizeBytes();

    /** One that was applied just now. */
    record Fresh(StoredRecord record) implements Image {

        /**
         * What a sibling takes beside its value: dot, time, content type and its share of the
         * context.
         */
        private static final int SIBLING_BYTES = 64;

        @Override
        public long sizeBytes() {
            int siblings = record.siblings().values().size();
            return record.siblings().sizeBytes() + (long) SIBLING_BYTES * siblings;
        }
    }

    /**
     * One that waits for LMDB, as the bytes that will stand there: it is read like one of LMDB. The
     * key's next record takes the same room if it fits, so that a key which is written again and
     * again does not fill the overlay. The pack's lock keeps a reader from seeing half of each.
     */
    final class Packed implements Image {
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

        /** The lock is taken only where the writer came in between, so that it seldom waits. */
        private byte[] copy() {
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
                return RecordCodec.decode(ByteBuffer.wrap(copy()));
            } catch (MalformedException impossible) {
                throw new IllegalStateException(impossible);
            }
        }

        @Override
        public long sizeBytes() {
            return roomBytes;
        }

        /** Puts its bytes into the table of records. Only once its overlay is frozen. */
        void store(SortedTables.Transaction transaction, byte[] recordKey) {
            transaction.put(Table.RECORDS, recordKey, chunk, at, length);
        }
    }
}
