package coterie.storage.core;

import coterie.storage.StoredRecord;

/** A record in an overlay. */
sealed interface Image permits Image.Fresh, Packed {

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
}
