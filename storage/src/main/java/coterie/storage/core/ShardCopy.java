package coterie.storage.core;

import coterie.storage.binary.MalformedException;
import coterie.storage.codec.KeyCodec;
import coterie.storage.core.memtable.ShardSnapshot;
import coterie.storage.core.tables.ShardState;
import coterie.storage.core.tables.SortedTables;
import coterie.storage.core.write.CommitLogReplay;
import coterie.storage.scan.ShardTable;
import java.io.BufferedOutputStream;
import java.io.DataOutputStream;
import java.io.IOException;
import java.io.InputStream;
import java.io.OutputStream;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.EnumSet;
import java.util.List;
import java.util.Set;
import java.util.function.Consumer;

/**
 * Writes a shard's rows to a stream, and builds a shard from such a stream. Rows are in key order,
 * so the new tables have no free pages.
 *
 * <p>Each row is a u8 table number, a u16 length and the key, and a u32 length and the value. The
 * byte 255 ends the stream.
 */
public final class ShardCopy {

    public static final int END_MARKER = 255;

    private ShardCopy() {}

    /** The destination of the rows; see {@link SortedTables#commit}. */
    public interface Target {
        void commit(Consumer<SortedTables.Transaction> changes) throws IOException;
    }

    private record Row(ShardTable table, ByteBuffer key, ByteBuffer value) {}

    /** Writes all rows of a snapshot, whose view must be open. */
    public static void write(ShardSnapshot snapshot, SortedTables.View view, OutputStream stream)
            throws IOException {
        DataOutputStream out = new DataOutputStream(new BufferedOutputStream(stream));
        byte[] buffer = new byte[8_192];
        // A restored shard recomputes its Merkle trees and checksums.
        for (ShardTable table :
                EnumSet.complementOf(EnumSet.of(ShardTable.TREES, ShardTable.CHECKSUMS))) {
            snapshot.forEachRow(
                    view,
                    table,
                    (key, value) -> {
                        out.writeByte(table.number());
                        out.writeShort(key.length);
                        out.write(key);
                        out.writeInt(value.remaining());
                        copy(value, buffer, out);
                    });
        }
        out.writeByte(END_MARKER);
        out.flush();
    }

    private static void copy(ByteBuffer source, byte[] buffer, OutputStream out)
            throws IOException {
        while (source.hasRemaining()) {
            int length = Math.min(buffer.length, source.remaining());
            source.get(buffer, 0, length);
            out.write(buffer, 0, length);
        }
    }

    /**
     * Restores the rows into empty tables. The shard will start under a new incarnation, and is
     * marked as having possibly lost data.
     *
     * @param isSingleNodeRestore whether the other replicas have kept running since the copy was
     *     made. If so, hints are skipped because they may predate a purged tombstone, and registers
     *     are skipped because their later Paxos promises are lost
     */
    public static void restore(InputStream stream, Target target, boolean isSingleNodeRestore)
            throws IOException {
        ShardCopyReader in = new ShardCopyReader(stream);
        Set<ShardTable> skippedTables =
                isSingleNodeRestore
                        ? EnumSet.of(
                                ShardTable.HINTS,
                                ShardTable.HINT_ORDER,
                                ShardTable.REGISTERS,
                                ShardTable.REGISTER_LISTING)
                        : EnumSet.noneOf(ShardTable.class);
        List<Row> rows = new ArrayList<>();
        long bytes = 0;
        try {
            while (in.next()) {
                ShardTable table = in.table();
                if (!skippedTables.contains(table)) {
                    byte[] value = in.value();
                    rows.add(
                            new Row(
                                    table,
                                    ByteBuffer.wrap(in.key()),
                                    table == ShardTable.SHARD
                                            ? restoredState(ByteBuffer.wrap(value))
                                            : ByteBuffer.wrap(value)));
                    bytes += KeyCodec.MAX_BYTES + value.length;
                }
                if (bytes >= CommitLogReplay.MAX_BATCH_BYTES) {
                    commit(rows, target);
                    bytes = 0;
                }
            }
        } catch (MalformedException e) {
            throw new IOException(e.getMessage(), e);
        }
        commit(rows, target);
    }

    /** Fails if {@link #restore} would, without holding large values in memory. */
    public static void check(InputStream stream) throws IOException {
        check(stream, () -> {});
    }

    /** Like {@link #check(InputStream)}, and reports each row. */
    public static void check(InputStream stream, Runnable onRow) throws IOException {
        ShardCopyReader in = new ShardCopyReader(stream);
        try {
            while (in.next()) {
                onRow.run();
                if (in.table() == ShardTable.SHARD) {
                    var _ = restoredState(ByteBuffer.wrap(in.value()));
                }
            }
        } catch (MalformedException e) {
            throw new IOException(e.getMessage(), e);
        }
    }

    private static ByteBuffer restoredState(ByteBuffer state) throws MalformedException {
        ShardState savedState = ShardState.decode(state);
        return ByteBuffer.wrap(
                new ShardState(
                                savedState.incarnation(),
                                savedState.sequence(),
                                false,
                                savedState.commitNumber(),
                                true,
                                savedState.runId())
                        .encode());
    }

    private static void commit(List<Row> rows, Target target) throws IOException {
        target.commit(transaction ->
                rows.forEach(row ->
                        transaction.putOrRemove(
                                row.table(), row.key().array(), row.value().array())));
        rows.clear();
    }
}
