package coterie.storage.core;

import coterie.ring.PartitionId;
import coterie.storage.binary.Input;
import coterie.storage.binary.MalformedException;
import coterie.storage.binary.Output;
import coterie.storage.codec.CellCodec;
import coterie.storage.codec.TreeCodec;
import coterie.storage.core.SortedTables.Transaction;
import coterie.storage.merkle.TreeImage;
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
record TreeCheckpoint(Mark mark, SortedMap<PartitionId, TreeImage> images) {

    /** No partition has this number. */
    static final byte[] MARK_KEY = {-1, -1};

    /** The commit as of which all saved trees are valid, and the run of the shard that made it. */
    record Mark(long run, long commit) {

        /** Null if the row is missing or corrupt. */
        static @Nullable Mark decode(@Nullable ByteBuffer row) {
            try {
                Input in = row == null ? null : new Input(CellCodec.decode(row));
                return in == null ? null : new Mark(in.u64(), in.u64());
            } catch (MalformedException _) {
                return null;
            }
        }

        byte[] encode() {
            return CellCodec.encode(
                    ByteBuffer.allocate(2 * Long.BYTES).putLong(run).putLong(commit).array());
        }
    }

    static TreeCheckpoint of(TreeUpdater trees, List<PartitionId> partitions, ShardState state) {
        SortedMap<PartitionId, TreeImage> images = new TreeMap<>();
        partitions.forEach(partition -> images.put(partition, trees.image(partition)));
        return new TreeCheckpoint(new Mark(state.run(), state.commits()), images);
    }

    void save(Transaction transaction) {
        saveTrees(transaction);
        Tables.put(transaction, ShardTable.TREES, MARK_KEY, mark.encode());
    }

    /** Without the mark, as released versions expect the trees after a clean shutdown. */
    void saveTrees(Transaction transaction) {
        Output row = new Output();
        images.forEach((partition, image) -> {
            row.clear();
            TreeCodec.encode(row, new TreeCodec.Dated(mark.commit(), image));
            byte[] key =
                    ByteBuffer.allocate(Short.BYTES).putShort((short) partition.value()).array();
            transaction.put(ShardTable.TREES, key, row.array(), 0, row.size());
        });
    }
}
