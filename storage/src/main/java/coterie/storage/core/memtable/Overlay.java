package coterie.storage.core.memtable;

import coterie.ring.NodeId;
import coterie.storage.core.tables.RecordDecoder;
import coterie.storage.row.RecordLookup;
import coterie.storage.scan.ShardTable;
import coterie.storage.table.Row;
import java.util.Iterator;
import java.util.List;
import java.util.SortedSet;
import org.jspecify.annotations.Nullable;

/**
 * An in-memory layer of rows that LMDB does not contain yet. It shadows LMDB or another overlay
 * (see {@link WriteBuffers}).
 *
 * <p>Only the writer adds and replaces rows, concurrently with readers, and it never removes one.
 * Once the rows are committed, a new overlay replaces this one. A reader that takes this overlay
 * and then an LMDB snapshot therefore misses nothing, whichever commit happens in between.
 */
public sealed interface Overlay permits WriteBatch, Memtable {

    /**
     * Returns the key's record, or null if this layer has no entry and the caller must check the
     * layers below.
     */
    default @Nullable RecordLookup record(byte[] recordKey) {
        return record(recordKey, RecordDecoder.UNCACHED);
    }

    /** Uses the decoder if this layer has the record as a row. */
    @Nullable RecordLookup record(byte[] recordKey, RecordDecoder decoder);

    /**
     * Returns the key's row, or null if this layer has no entry and the caller must check the
     * layers below.
     */
    @Nullable Row row(ShardTable table, byte[] key);

    /**
     * The keys of a table's rows, including removed ones, in sorted runs. They ascend from {@code
     * start}, or in reverse descend from the last key below it.
     */
    List<Iterator<byte[]>> keys(ShardTable table, byte[] start, boolean reverse);

    /**
     * Returns the target nodes of this layer's unsynced hints, which the shard's hint counts do not
     * include yet.
     */
    SortedSet<NodeId> unsyncedHintTargets();

    boolean isEmpty();
}
