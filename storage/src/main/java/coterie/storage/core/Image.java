package coterie.storage.core;

import coterie.storage.StoredRecord;
import coterie.storage.codec.MalformedException;
import coterie.storage.codec.RecordCodec;
import coterie.storage.table.Table;
import java.nio.ByteBuffer;
import java.util.Objects;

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
     * again does not fill the overlay. The lock keeps a reader from seeing half of each.
     */
    final class Packed implements Image {
        private final byte[] chunk;
        private final int at;
        private final int roomBytes;
        private int length;

        /** Room in which nothing stands yet. */
        Packed(byte[] chunk, int at, int roomBytes) {
            this.chunk = chunk;
            this.at = at;
            this.roomBytes = roomBytes;
        }

        /** Takes a copy of these bytes, which must fit, in the place of its own. */
        synchronized void take(byte[] bytes, int from, int newLength) {
            Objects.checkFromIndexSize(0, newLength, roomBytes);
            System.arraycopy(bytes, from, chunk, at, newLength);
            length = newLength;
        }

        @Override
        public synchronized StoredRecord record() {
            try {
                return RecordCodec.decode(ByteBuffer.wrap(chunk, at, length));
            } catch (MalformedException impossible) {
                throw new IllegalStateException(impossible);
            }
        }

        @Override
        public long sizeBytes() {
            return roomBytes;
        }

        /** Puts its bytes into the table of records. */
        synchronized void store(SortedTables.Transaction transaction, byte[] recordKey) {
            transaction.put(Table.RECORDS, recordKey, chunk, at, length);
        }
    }
}
