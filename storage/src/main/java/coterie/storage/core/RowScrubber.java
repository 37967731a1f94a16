package coterie.storage.core;

import coterie.ring.Key;
import coterie.ring.Partitioner;
import coterie.storage.binary.MalformedException;
import coterie.storage.codec.KeyCodec;
import coterie.storage.core.memtable.LayeredRows;
import coterie.storage.core.memtable.OverlayStack;
import coterie.storage.core.memtable.WriteBuffers;
import coterie.storage.core.tables.ChecksumBlock;
import coterie.storage.core.tables.CorruptShardException;
import coterie.storage.core.tables.ReadView;
import coterie.storage.core.tables.RowRules;
import coterie.storage.core.tables.SortedTables;
import coterie.storage.core.tables.Tables;
import coterie.storage.core.trees.ShardTrees;
import coterie.storage.scan.ScrubScan;
import coterie.storage.scan.ShardTable;
import coterie.storage.table.RowKeys;
import coterie.storage.table.Rows;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.atomic.AtomicBoolean;
import org.jspecify.annotations.Nullable;

/** Runs the steps of a scrub on the background thread, except for the {@code TreeAudit}. */
final class RowScrubber {

    /**
     * A shard that can be scrubbed in this many steps is checked while it opens, and gets all its
     * checksums at once. A larger one leaves that to the background scrub.
     */
    static final int SMALL_SHARD_STEPS = 48;

    private final Tables tables;
    private final WriteBuffers buffers;
    private final Partitioner partitioner;
    private final long salt;
    private final AtomicBoolean mayAddChecksums = new AtomicBoolean();
    private boolean wasCheckedAtStart;

    RowScrubber(Tables tables, WriteBuffers buffers, Partitioner partitioner, long salt) {
        this.tables = tables;
        this.buffers = buffers;
        this.partitioner = partitioner;
        this.salt = salt;
    }

    /** Allows this scrubber to add checksums, and returns true on the first call. Thread-safe. */
    boolean allowChecksums() {
        return !mayAddChecksums.getAndSet(true);
    }

    /**
     * Checks all rows of a suspect shard, and the first rows of one whose reads cannot be verified
     * yet.
     */
    void checkAtStart(boolean isSuspect, ShardTrees trees) {
        if (!isSuspect && tables.checksums().isComplete()) {
            return;
        }
        long steps = 0;
        for (ShardTable table : ShardTable.CHECKSUMMED) {
            for (byte[] from = new byte[1]; from != null; ) {
                if (++steps > SMALL_SHARD_STEPS && !isSuspect) {
                    return;
                }
                byte[] next = checkRows(table, from).next();
                from = table == ShardTable.RECORDS ? trees.audit(from, next, buffers).next() : next;
            }
        }
        wasCheckedAtStart = true;
    }

    /**
     * Returns false if the scrub must add the rest, because the shard is large or its disk is full.
     */
    boolean addChecksumsIfSmall() {
        int steps = wasCheckedAtStart ? SMALL_SHARD_STEPS : 0;
        for (ShardTable table : ShardTable.CHECKSUMMED) {
            boolean hasMore = true;
            while (hasMore && steps-- > 0) {
                ScrubScan.Result step = addChecksums(table);
                hasMore = step != null && step.next() != null;
            }
        }
        return tables.checksums().isComplete();
    }

    /** Returns null if the step must be tried again later. */
    ScrubScan.@Nullable Result run(ScrubScan scan) {
        return switch (scan.action()) {
            case CHECK_PAGES -> {
                byte[] next =
                        tables.checkPages(
                                scan.table(),
                                scan.from(),
                                ScrubScan.STEP_ROWS,
                                ScrubScan.STEP_BYTES);
                yield new ScrubScan.Result(
                        0, next == null ? 0 : ScrubScan.STEP_BYTES / 4, List.of(), next);
            }
            case CHECK_ROWS -> checkRows(scan.table(), scan.from());
            case ADD_CHECKSUMS -> addChecksums(scan.table());
        };
    }

    private ScrubScan.@Nullable Result addChecksums(ShardTable table) {
        if (!mayAddChecksums.get()) {
            return null;
        }
        try {
            tables.checksums().enable(salt);
            byte[] from = tables.checksums().firstPendingKey(table);
            if (from == null) {
                return new ScrubScan.Result(0, 0, List.of(), null);
            }
            ScrubScan.Result checked = checkRows(table, from);
            tables.checksums().addToPendingRows(table, checked.next());
            return checked;
        } catch (IOException _) {
            return null; // the next flush meets the same error, and reports it
        }
    }

    private ScrubScan.Result checkRows(ShardTable table, byte[] from) {
        var _ = tables.checkPages(table, from, ScrubScan.STEP_ROWS, ScrubScan.STEP_BYTES);
        var _ =
                tables.checkPages(
                        ShardTable.CHECKSUMS,
                        ChecksumBlock.rowKey(table, from),
                        ScrubScan.STEP_ROWS / ChecksumBlock.MIN_ENTRIES + 1,
                        ScrubScan.STEP_BYTES);
        List<byte[]> keys = new ArrayList<>();
        List<Key> corruptKeys = new ArrayList<>();
        long bytes = 0;
        byte[] next;
        OverlayStack overlays = buffers.syncedOverlays();
        try (ReadView view = tables.scanView().open();
                SortedTables.Cursor rows = view.cursor(table)) {
            boolean hasRow = rows.seek(from);
            for (;
                    hasRow && keys.size() < ScrubScan.STEP_ROWS && bytes < ScrubScan.STEP_BYTES;
                    hasRow = rows.next()) {
                byte[] key = RowKeys.copyOf(rows.key());
                ByteBuffer value = rows.value();
                keys.add(key);
                bytes += key.length + value.remaining();
                // Skip records, which TreeAudit decodes anyway, and the partition-wide rows of the
                // register table, which the replication layer's sweep checks.
                if (table != ShardTable.RECORDS
                        && key.length > Short.BYTES
                        && RowRules.failsOwnChecksum(table, value)
                        && overlays.row(table, key) == null) {
                    corruptKeys.add(reportCorruptValue(table, key));
                }
            }
            next = hasRow ? RowKeys.copyOf(rows.key()) : null;
        }
        if (!tables.checksums().isComplete()) {
            keys.forEach(key -> requireConsistent(table, key));
        }
        return new ScrubScan.Result(keys.size(), bytes, corruptKeys, next);
    }

    private Key reportCorruptValue(ShardTable table, byte[] key) {
        tables.reportCorruption(table, new MalformedException("it has a wrong checksum"));
        try {
            return table == ShardTable.HINTS
                    ? KeyCodec.decodeHintKey(ByteBuffer.wrap(key))
                    : ReadView.keyOf(key);
        } catch (MalformedException e) {
            throw new CorruptShardException(
                    "the table " + table.tableName() + " has an invalid key", e);
        }
    }

    /**
     * Throws if a row disagrees with its index. The scrub needs this only until all rows have
     * checksums, which then prove that neither a table nor its index has lost a row.
     */
    private void requireConsistent(ShardTable table, byte[] key) {
        boolean isConsistent =
                buffers.readAtomically(() -> {
                    OverlayStack overlays = buffers.syncedOverlays();
                    try (ReadView view = tables.scanView().open()) {
                        Rows rows = new LayeredRows(overlays, view);
                        ByteBuffer value = rows.get(table, key);
                        return value == null
                                || RowRules.isConsistent(table, key, value, rows, partitioner);
                    }
                });
        if (!isConsistent) {
            throw new CorruptShardException(
                    table, "has a key that is invalid, or missing from a related table");
        }
    }
}
