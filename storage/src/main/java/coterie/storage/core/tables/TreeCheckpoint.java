package coterie.storage.core.tables;

import coterie.ring.PartitionId;
import coterie.ring.Partitioner;
import coterie.storage.binary.Input;
import coterie.storage.binary.MalformedException;
import coterie.storage.binary.Output;
import coterie.storage.codec.RegisterRowCodec;
import coterie.storage.codec.TreeChangesCodec;
import coterie.storage.codec.TreeCodec;
import coterie.storage.core.tables.SortedTables.Transaction;
import coterie.storage.merkle.TreeChanges;
import coterie.storage.merkle.TreeSnapshot;
import coterie.storage.row.RegisterDigester;
import coterie.storage.scan.ShardTable;
import coterie.storage.table.RowKeys;
import java.nio.ByteBuffer;
import java.util.Arrays;
import java.util.List;
import java.util.SortedMap;
import java.util.TreeMap;
import org.jspecify.annotations.Nullable;

/**
 * The Merkle trees and collection segments as of one commit. A <em>full</em> checkpoint replaces
 * all that is saved. The following ones append only their changes.
 *
 * <p>A checkpoint is saved before any record of its commits reaches the tables. After a crash, the
 * tables therefore still have the records that later log entries replaced, and {@code TreeRecovery}
 * can update the trees from the log. A failed save needs no clean-up, because recovery ignores a
 * checkpoint that is older than the tables. For the same reason, a release that reads only full
 * checkpoints never trusts a stale one.
 *
 * @param base identifies the last full checkpoint
 * @param number 0 for a full checkpoint, and counts the following ones
 * @param parts one for the records, and one for the registers if there are any
 */
public record TreeCheckpoint(CommitMarker base, int number, long commit, List<Part> parts) {

    /**
     * The trees of both tables that have them.
     *
     * @param hasRegisters if false, a checkpoint omits their trees
     */
    public record Trees(TreeUpdater records, TreeUpdater registers, boolean hasRegisters) {}

    /**
     * The trees of one table.
     *
     * @param keyPrefix precedes the keys of its saved rows
     * @param images empty unless the checkpoint is full
     */
    @SuppressWarnings("ArrayRecordComponent") // never compared
    record Part(
            byte[] keyPrefix, SortedMap<PartitionId, TreeSnapshot> images, TreeChanges changes) {

        static Part take(byte[] keyPrefix, TreeUpdater trees, List<PartitionId> toSaveInFull) {
            SortedMap<PartitionId, TreeSnapshot> images = new TreeMap<>();
            toSaveInFull.forEach(partition -> images.put(partition, trees.image(partition)));
            return new Part(keyPrefix, images, trees.takeChanges(!images.isEmpty()));
        }

        long size() {
            return changes.size()
                    + images.values().stream().mapToLong(image -> image.digests().size()).sum();
        }

        byte[] key(byte[] suffix) {
            return ByteBuffer.allocate(keyPrefix.length + suffix.length)
                    .put(keyPrefix)
                    .put(suffix)
                    .array();
        }
    }

    /** The changes of one table's trees, as a checkpoint has saved them. */
    public record SavedChanges(CommitMarker base, int number, long commit, TreeChanges changes) {}

    /**
     * The size of a row that fits in one LMDB page. A longer row needs adjacent free pages, and
     * LMDB would grow its file if there were none.
     */
    private static final int CHUNK_BYTES = 4_064;

    /** A key that cannot collide with a partition number. */
    static final byte[] MARKER_KEY = {-1, -1};

    private static final int CHANGES_KEY_PREFIX = 0xfffe;

    /**
     * Precedes the keys of the registers' saved trees. Older releases ignore these rows, and delete
     * them at their first checkpoint.
     */
    private static final short REGISTERS_KEY_PREFIX = (short) 0xfffd;

    /** The commit of a full checkpoint, and the run of the shard that made it. */
    public record CommitMarker(long runId, long commit) {

        /** Null if the row is missing or corrupt. */
        public static @Nullable CommitMarker read(SortedMap<byte[], ByteBuffer> rows) {
            ByteBuffer row = rows.get(MARKER_KEY);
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

    public static TreeCheckpoint full(
            Trees trees, Partitioner partitioner, ShardState state, RegisterDigester digester) {
        return new TreeCheckpoint(
                new CommitMarker(state.runId(), state.commitNumber()),
                0,
                state.commitNumber(),
                takeParts(trees, partitioner.all(), digester));
    }

    public static TreeCheckpoint incremental(
            CommitMarker base, int number, long commit, Trees trees, RegisterDigester digester) {
        return new TreeCheckpoint(base, number, commit, takeParts(trees, List.of(), digester));
    }

    private static List<Part> takeParts(
            Trees trees, List<PartitionId> toSaveInFull, RegisterDigester digester) {
        Part records = Part.take(new byte[0], trees.records(), toSaveInFull);
        return trees.hasRegisters()
                ? List.of(
                        records,
                        Part.take(registerPrefix(digester), trees.registers(), toSaveInFull))
                : List.of(records);
    }

    private static byte[] registerPrefix(RegisterDigester digester) {
        return ByteBuffer.allocate(Short.BYTES + 1)
                .putShort(REGISTERS_KEY_PREFIX)
                .put((byte) digester.format())
                .array();
    }

    /** Returns the saved rows of the registers' trees, under the keys that the records' have. */
    public static SortedMap<byte[], ByteBuffer> registerRows(
            SortedMap<byte[], ByteBuffer> rows, RegisterDigester digester) {
        byte[] prefix = registerPrefix(digester);
        SortedMap<byte[], ByteBuffer> selected = new TreeMap<>(Arrays::compareUnsigned);
        rows.forEach((key, row) -> {
            if (Arrays.mismatch(key, prefix) == prefix.length) {
                selected.put(Arrays.copyOfRange(key, prefix.length, key.length), row);
            }
        });
        return selected;
    }

    /** The number of leaves and segments. */
    public long size() {
        return parts.stream().mapToLong(Part::size).sum();
    }

    public void save(Transaction transaction) {
        if (number == 0) {
            transaction.clear(ShardTable.TREES);
            parts.forEach(part -> saveTrees(transaction, part, CHUNK_BYTES));
            transaction.putOrRemove(ShardTable.TREES, MARKER_KEY, base.encode());
        }
        parts.forEach(part -> saveChanges(transaction, part));
    }

    /**
     * Saves each partition's trees in a single row and omits the marker, which is the format that
     * older releases can read.
     */
    public void saveAtShutdown(Transaction transaction) {
        for (Part part : parts) {
            saveTrees(transaction, part, Integer.MAX_VALUE);
            if (part.changes().size() > 0) {
                saveChanges(transaction, part);
            }
        }
    }

    private void saveTrees(Transaction transaction, Part part, int chunkBytes) {
        Output row = new Output();
        part.images()
                .forEach((partition, image) -> {
                    row.clear();
                    TreeCodec.encode(row, new TreeCodec.TreesAtCommit(commit, image));
                    saveChunks(
                            transaction,
                            part.key(RowKeys.partition(partition)),
                            row.array(),
                            row.size(),
                            chunkBytes);
                });
    }

    private void saveChanges(Transaction transaction, Part part) {
        Output out = new Output();
        out.u64(base.runId());
        out.u64(base.commit());
        out.u64(commit);
        TreeChangesCodec.encode(out, part.changes());
        byte[] row = RegisterRowCodec.encode(out.toBytes());
        saveChunks(transaction, part.key(changesKey(number)), row, row.length, CHUNK_BYTES);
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

    /** Returns null if there is no checkpoint with this number. */
    public static @Nullable SavedChanges readChanges(SortedMap<byte[], ByteBuffer> rows, int number)
            throws MalformedException {
        ByteBuffer row = joinChunks(rows, changesKey(number));
        if (!row.hasRemaining()) {
            return null;
        }
        Input in = new Input(RegisterRowCodec.decode(row));
        return new SavedChanges(
                new CommitMarker(in.u64(), in.u64()),
                number,
                in.u64(),
                TreeChangesCodec.decode(in));
    }

    /** The latest commit that these saved rows reflect, or -1. */
    public static long lastCommit(
            SortedMap<byte[], ByteBuffer> rows, List<PartitionId> partitions) {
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
            // Ignore the rest. The rows that were read so far still give a lower bound on the
            // commit.
        }
        return commit;
    }

    /** Concatenates the saved chunks of a row. The result is empty if there are none. */
    public static ByteBuffer joinChunks(SortedMap<byte[], ByteBuffer> rows, byte[] key) {
        Output joined = new Output();
        ByteBuffer row = rows.get(key);
        for (int chunk = 1; row != null; chunk++) {
            joined.bytes(RowKeys.copyOf(row));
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
