package coterie.storage.core;

import coterie.storage.StoredRecord;
import coterie.storage.binary.MalformedException;
import coterie.storage.codec.RecordCodec;
import java.nio.ByteBuffer;

/** Turns the row that a reader has found, in a memtable or in the tables, into its record. */
@FunctionalInterface
interface RecordDecoder {

    RecordDecoder UNCACHED = (_, row) -> RecordCodec.decode(row);

    /** Leaves the row's position unchanged, and keeps no reference to it. */
    StoredRecord decode(byte[] recordKey, ByteBuffer row) throws MalformedException;
}
