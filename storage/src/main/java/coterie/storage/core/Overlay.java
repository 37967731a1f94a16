package coterie.storage.core;

import coterie.ring.NodeId;
import coterie.storage.Held;
import coterie.storage.table.Row;
import coterie.storage.table.Table;
import java.util.Iterator;
import java.util.List;
import java.util.SortedSet;
import org.jspecify.annotations.Nullable;

/**
 * Rows that LMDB does not hold yet. They lie over what it holds, or over another overlay ({@link
 * Layers}).
 *
 * <p>The writer alone adds and replaces rows, whoever reads meanwhile, and never takes one out:
 * once they are committed, a new overlay takes this one's place, so that a reader which took this
 * one and then a snapshot of LMDB misses nothing, whichever commit comes between.
 */
sealed interface Overlay permits Group, Memtable {

    /** The record under a key, or null if what lies beneath has the last word. */
    @Nullable Held record(byte[] recordKey);

    /** The row under a key, or null if what lies beneath has the last word. */
    @Nullable Row row(Table table, byte[] key);

    /** The keys of a table's rows from one on, removed ones too, in runs that are each sorted. */
    List<Iterator<byte[]>> keys(Table table, byte[] from);

    /** Those for whom it may have hints that the ledger does not count yet. */
    SortedSet<NodeId> uncountedTargets();

    boolean isEmpty();
}
