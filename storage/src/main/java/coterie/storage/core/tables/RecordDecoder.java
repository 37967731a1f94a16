package coterie.storage.core.tables;

import coterie.storage.binary.MalformedException;
import coterie.storage.codec.RecordCodec;
import coterie.storage.row.StoredRecord;
import java.nio.ByteBuffer;

/** Turns the row that a reader has found, in a memtable or in the tables, into its record. */
@FunctionalInterface
public interface RecordDecoder {

    RecordDecoder UNCACHED = (_, row) -> RecordCodec.decode(row);

    /** Leaves the row's position unchanged, and keeps no reference to it. */
    StoredRecord decode(byte[] recordKey, ByteBuffer row) throws MalformedException;
}
