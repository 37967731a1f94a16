package coterie.storage.core;

import coterie.ring.PartitionId;
import coterie.ring.Partitioner;
import coterie.storage.ShardTable;
import coterie.storage.binary.Input;
import coterie.storage.binary.MalformedException;
import coterie.storage.binary.Output;
import coterie.storage.codec.RegisterRowCodec;
import coterie.storage.codec.TreeChangesCodec;
import coterie.storage.codec.TreeCodec;
import coterie.storage.core.SortedTables.Transaction;
import coterie.storage.merkle.TreeChanges;
import coterie.storage.merkle.TreeSnapshot;
import coterie.storage.table.RowKeys;
import java.nio.ByteBuffer;
import java.util.Collections;
import java.util.List;
import java.util.SortedMap;
import java.util.TreeMap;
import org.jspecify.annotations.Nullable;

/**
 * The Merkle trees and collection segments as of one commit. A <em>full</em> checkpoint replaces
 * all that is saved. The following ones append only their changes.
 *
 * <p>A checkpoint is saved before any record of its commits reaches the tables. After a crash, the
 * tables therefore still have the records that later log entries replaced, and {@link TreeRecovery}
 * can update the trees from the log. A failed save needs no clean-up, because recovery ignores a
 * checkpoint that is older than the tables. For the same reason, a release that reads only full
 * checkpoints never trusts an outdated one.
 *
 * @param base identifies the last full checkpoint
 * @param number 0 for a full checkpoint, and counts the following ones
 * @param images empty unless the checkpoint is full
 */
record TreeCheckpoint(
        CommitMarker base,
        int number,
        long commit,
        SortedMap<PartitionId, TreeSnapshot> images,
        TreeChanges changes) {

    /**
     * The size of a row that fits in one LMDB page. A longer row needs adjacent free pages, and
     * LMDB would grow its file if there were none.
     */
    private static final int CHUNK_BYTES = 4_064;

    /** A key that cannot collide with a partition number. */
    static final byte[] MARKER_KEY = {-1, -1};

    private static final int CHANGES_KEY_PREFIX = 0xfffe;

    /** The commit of a full checkpoint, and the run of the shard that made it. */
    record CommitMarker(long runId, long commit) {

        /** Null if the row is missing or corrupt. */
        static @Nullable CommitMarker decode(@Nullable ByteBuffer row) {
            try {
                Input in = row == null ? null : new Input(RegisterRowCodec.decode(row));
                return in == null ? null : new CommitMarker(in.u64(), in.u64());
            } catch (MalformedException _) {
                return null;
            }
        }

        byte[] encode() {
            return RegisterRowCodec.encode(
                    ByteBuffer.allocate(2 * Long.BYTES).putLong(runId).putLong(commit).array());
        }
    }

    static TreeCheckpoint full(TreeUpdater trees, Partitioner partitioner, ShardState state) {
        SortedMap<PartitionId, TreeSnapshot> images = new TreeMap<>();
        partitioner.all().forEach(partition -> images.put(partition, trees.image(partition)));
        return new TreeCheckpoint(
                new CommitMarker(state.runId(), state.commitNumber()),
                0,
                state.commitNumber(),
                images,
                trees.takeChanges(true));
    }

    static TreeCheckpoint incremental(
            CommitMarker base, int number, long commit, TreeChanges changes) {
        return new TreeCheckpoint(base, number, commit, Collections.emptySortedMap(), changes);
    }

    /** The number of leaves and segments. */
    long size() {
        return changes.size()
                + images.values().stream().mapToLong(image -> image.digests().size()).sum();
    }

    void save(Transaction transaction) {
        if (number == 0) {
            transaction.clear(ShardTable.TREES);
            saveTrees(transaction, CHUNK_BYTES);
            transaction.putOrRemove(ShardTable.TREES, MARKER_KEY, base.encode());
        }
        saveChanges(transaction);
    }

    /**
     * Saves each partition's trees in a single row and omits the marker, which is the format that
     * older releases can read.
     */
    void saveAtShutdown(Transaction transaction) {
        saveTrees(transaction, Integer.MAX_VALUE);
        if (changes.size() > 0) {
            saveChanges(transaction);
        }
    }

    private void saveTrees(Transaction transaction, int chunkBytes) {
        Output row = new Output();
        images.forEach((partition, image) -> {
            row.clear();
            TreeCodec.encode(row, new TreeCodec.TreesAtCommit(commit, image));
            saveChunks(
                    transaction, RowKeys.partition(partition), row.array(), row.size(), chunkBytes);
        });
    }

    private void saveChanges(Transaction transaction) {
        Output out = new Output();
        out.u64(base.runId());
        out.u64(base.commit());
        out.u64(commit);
        TreeChangesCodec.encode(out, changes);
        byte[] row = RegisterRowCodec.encode(out.toBytes());
        saveChunks(transaction, changesKey(number), row, row.length, CHUNK_BYTES);
    }

    /** The last chunk is always shorter than a full one, which marks the end. */
    private static void saveChunks(
            Transaction transaction, byte[] key, byte[] bytes, int length, int chunkBytes) {
        for (int chunk = 0; chunk <= length / chunkBytes; chunk++) {
            int from = chunk * chunkBytes;
            transaction.put(
                    ShardTable.TREES,
                    chunkKey(key, chunk),
                    bytes,
                    from,
                    Math.min(chunkBytes, length - from));
        }
    }

    /** Reads a checkpoint without its images, or returns null if there is none with this number. */
    static @Nullable TreeCheckpoint readChanges(SortedMap<byte[], ByteBuffer> rows, int number)
            throws MalformedException {
        ByteBuffer row = joinChunks(rows, changesKey(number));
        if (!row.hasRemaining()) {
            return null;
        }
        Input in = new Input(RegisterRowCodec.decode(row));
        return incremental(
                new CommitMarker(in.u64(), in.u64()),
                number,
                in.u64(),
                TreeChangesCodec.decode(in));
    }

    /** The latest commit that these saved rows reflect, or -1. */
    static long lastCommit(SortedMap<byte[], ByteBuffer> rows, List<PartitionId> partitions) {
        long commit = -1;
        try {
            for (PartitionId partition : partitions) {
                ByteBuffer row = joinChunks(rows, RowKeys.partition(partition));
                commit = Math.max(commit, row.hasRemaining() ? TreeCodec.decode(row).commit() : -1);
            }
            for (var next = readChanges(rows, 0);
                    next != null;
                    next = readChanges(rows, next.number() + 1)) {
                commit = Math.max(commit, next.commit());
            }
        } catch (MalformedException _) {
            // The rows so far are a lower bound.
        }
        return commit;
    }

    /** Concatenates the saved chunks of a row. The result is empty if there are none. */
    static ByteBuffer joinChunks(SortedMap<byte[], ByteBuffer> rows, byte[] key) {
        Output joined = new Output();
        ByteBuffer row = rows.get(key);
        for (int chunk = 1; row != null; chunk++) {
            byte[] bytes = new byte[row.remaining()];
            row.get(row.position(), bytes);
            joined.bytes(bytes);
            row = row.remaining() == CHUNK_BYTES ? rows.get(chunkKey(key, chunk)) : null;
        }
        return ByteBuffer.wrap(joined.array(), 0, joined.size());
    }

    private static byte[] changesKey(int number) {
        Output key = new Output(Short.BYTES + Integer.BYTES);
        key.u16(CHANGES_KEY_PREFIX);
        key.u32(number);
        return key.toBytes();
    }

    private static byte[] chunkKey(byte[] key, int chunk) {
        return chunk == 0
                ? key
                : ByteBuffer.allocate(key.length + Integer.BYTES).put(key).putInt(chunk).array();
    }
}
