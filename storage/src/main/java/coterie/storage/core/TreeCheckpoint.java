package coterie.storage.core;

import coterie.ring.PartitionId;
import coterie.storage.binary.Input;
import coterie.storage.binary.MalformedException;
import coterie.storage.binary.Output;
import coterie.storage.codec.RegisterRowCodec;
import coterie.storage.codec.TreeCodec;
import coterie.storage.core.SortedTables.Transaction;
import coterie.storage.merkle.TreeSnapshot;
import coterie.storage.table.ShardTable;
import java.nio.ByteBuffer;
import java.util.List;
import java.util.SortedMap;
import java.util.TreeMap;
import org.jspecify.annotations.Nullable;

/**
 * The Merkle trees of the changed partitions as of one commit. The saved trees of other partitions
 * stay valid.
 *
 * <p>A checkpoint is saved before any record of its commits reaches the tables. After a crash, the
 * tables therefore still have the records that later log entries replaced, and {@link TreeRecovery}
 * can update the trees from the log. A failed save needs no clean-up, because recovery ignores a
 * checkpoint that is older than the tables.
 */
record TreeCheckpoint(CommitMarker marker, SortedMap<PartitionId, TreeSnapshot> images) {

    /**
     * The size of a row that fits in one LMDB page. A longer row needs adjacent free pages, and
     * LMDB would grow its file if there were none.
     */
    private static final int CHUNK_BYTES = 4_064;

    /** A key that cannot collide with a partition number. */
    static final byte[] MARKER_KEY = {-1, -1};

    /** The commit as of which all saved trees are valid, and the run of the shard that made it. */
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

    static TreeCheckpoint of(TreeUpdater trees, List<PartitionId> partitions, ShardState state) {
        SortedMap<PartitionId, TreeSnapshot> images = new TreeMap<>();
        partitions.forEach(partition -> images.put(partition, trees.image(partition)));
        return new TreeCheckpoint(new CommitMarker(state.runId(), state.commitNumber()), images);
    }

    void save(Transaction transaction) {
        saveTrees(transaction, CHUNK_BYTES);
        Tables.put(transaction, ShardTable.TREES, MARKER_KEY, marker.encode());
    }

    /**
     * Saves each partition's trees in a single row and omits the marker, which is the format that
     * older releases can read.
     */
    void saveAtShutdown(Transaction transaction) {
        saveTrees(transaction, Integer.MAX_VALUE);
    }

    /**
     * The last chunk is always shorter than a full one. It marks the end, so stale chunks from a
     * larger tree are ignored.
     */
    private void saveTrees(Transaction transaction, int chunkBytes) {
        Output row = new Output();
        images.forEach((partition, image) -> {
            row.clear();
            TreeCodec.encode(row, new TreeCodec.TreesAtCommit(marker.commit(), image));
            for (int chunk = 0; chunk <= row.size() / chunkBytes; chunk++) {
                int from = chunk * chunkBytes;
                transaction.put(
                        ShardTable.TREES,
                        key(partition, chunk),
                        row.array(),
                        from,
                        Math.min(chunkBytes, row.size() - from));
            }
        });
    }

    /**
     * Concatenates the saved chunks of a partition's trees. The result is empty if there are none.
     */
    static ByteBuffer joinChunks(SortedMap<byte[], ByteBuffer> rows, PartitionId partition) {
        Output joined = new Output();
        ByteBuffer row = rows.get(key(partition, 0));
        for (int chunk = 1; row != null; chunk++) {
            byte[] bytes = new byte[row.remaining()];
            row.get(row.position(), bytes);
            joined.bytes(bytes);
            row = row.remaining() == CHUNK_BYTES ? rows.get(key(partition, chunk)) : null;
        }
        return ByteBuffer.wrap(joined.array(), 0, joined.size());
    }

    private static byte[] key(PartitionId partition, int chunk) {
        Output key = new Output(Short.BYTES + Integer.BYTES);
        key.u16(partition.value());
        if (chunk > 0) {
            key.u32(chunk);
        }
        return key.toBytes();
    }
}
