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
 * The Merkle trees of some partitions as of one commit, to be saved beside the unchanged trees of
 * the others.
 *
 * <p>A checkpoint is saved before any record of its commits reaches the tables. After a crash the
 * tables therefore still have what each later log entry has replaced, and {@link TreeRecovery} can
 * update the trees from the log. A checkpoint that could not be saved needs no clean-up: once the
 * tables are ahead of the previous one, that is not used.
 */
record TreeCheckpoint(CommitMarker marker, SortedMap<PartitionId, TreeSnapshot> images) {

    /**
     * Fits one page. LMDB would extend its file for a longer row unless free pages were adjacent.
     */
    private static final int CHUNK_BYTES = 4_064;

    /** No partition has this number. */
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

    /** In one row each and without the mark, as released versions expect them. */
    void saveAtShutdown(Transaction transaction) {
        saveTrees(transaction, Integer.MAX_VALUE);
    }

    /** The last piece is shorter than the others, so that leftovers of longer trees are ignored. */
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

    /** Joins the saved pieces of a partition's trees. The result is empty if there are none. */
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
