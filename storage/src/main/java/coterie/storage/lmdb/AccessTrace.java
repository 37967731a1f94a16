package coterie.storage.lmdb;

import coterie.storage.ShardTable;
import java.io.IOException;
import java.lang.foreign.Arena;
import java.lang.foreign.MemorySegment;
import java.nio.ByteBuffer;
import java.nio.channels.FileChannel;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.util.List;
import java.util.function.BiConsumer;
import org.jspecify.annotations.Nullable;

/**
 * Records where each user of LMDB is, in a memory-mapped file that outlives the process. A start
 * cannot tell a native crash from {@code kill -9}, and must not read a whole shard after each. It
 * validates the pages at these positions instead, where such a crash usually has its cause.
 */
final class AccessTrace implements AutoCloseable {

    static final String FILE_NAME = "access";

    private static final int MAX_USERS = 16;
    private static final int MAX_KEY_BYTES = 512;
    private static final int KEY_OFFSET = 4;

    /** A multiple of a cache line, so that threads share none. */
    private static final int POSITION_BYTES = 576;

    private static final int HEADER_BYTES = 64;
    private static final int BYTES = HEADER_BYTES + 2 * MAX_USERS * POSITION_BYTES;
    private static final List<ShardTable> TABLES = List.of(ShardTable.values());

    /** After this many unfinished starts in a row, the next one checks everything. */
    static final int MAX_FAILED_STARTS = 3;

    private final Arena arena = Arena.ofShared();
    private final ByteBuffer bytes;

    /**
     * @param directory null for a trace that is not stored
     */
    AccessTrace(@Nullable Path directory) {
        MemorySegment mapped = directory == null ? null : map(directory.resolve(FILE_NAME), arena);
        bytes = (mapped == null ? arena.allocate(BYTES) : mapped).asByteBuffer();
    }

    private static @Nullable MemorySegment map(Path path, Arena arena) {
        try (FileChannel file =
                FileChannel.open(
                        path,
                        StandardOpenOption.CREATE,
                        StandardOpenOption.READ,
                        StandardOpenOption.WRITE)) {
            // Rewrites the file, so that a full disk or a bad sector fails here and not in the map.
            ByteBuffer content = ByteBuffer.allocate(BYTES);
            file.read(content, 0);
            return file.write(content.clear(), 0) < BYTES
                    ? null
                    : file.map(FileChannel.MapMode.READ_WRITE, 0, BYTES, arena);
        } catch (IOException _) {
            return null; // a node must start on a full disk
        }
    }

    @Override
    public synchronized void close() {
        if (arena.scope().isAlive()) {
            arena.close();
        }
    }

    /** Counts a start, and returns the number of unfinished ones before it. */
    int beginStart() {
        int failedStarts = Byte.toUnsignedInt(bytes.get(0));
        bytes.put(0, (byte) Math.min(failedStarts + 1, MAX_FAILED_STARTS));
        return failedStarts;
    }

    /** A start that reports an I/O error has not crashed, and does not count. */
    void cancelStart(int failedStarts) {
        bytes.put(0, (byte) failedStarts);
    }

    /** Whether the next start checks the whole shard. */
    static boolean isSuspect(Path directory) {
        try (AccessTrace trace = new AccessTrace(directory)) {
            return Byte.toUnsignedInt(trace.bytes.get(0)) >= MAX_FAILED_STARTS;
        }
    }

    void onStarted() {
        bytes.put(0, (byte) 0);
    }

    /** Makes the next start check the whole shard. Thread-safe. */
    synchronized void onCorruption() {
        if (arena.scope().isAlive()) {
            bytes.put(0, (byte) MAX_FAILED_STARTS);
        }
    }

    /** Visits the positions at which the last process ended. */
    void forEachPosition(BiConsumer<ShardTable, byte[]> visitor) {
        for (int offset = HEADER_BYTES; offset < BYTES; offset += POSITION_BYTES) {
            int table = bytes.get(offset) - 1;
            if (table >= 0 && table < TABLES.size()) {
                byte[] key = new byte[Math.min(MAX_KEY_BYTES, bytes.getChar(offset + 2))];
                bytes.get(offset + KEY_OFFSET, key);
                visitor.accept(TABLES.get(table), key);
            }
        }
    }

    Recorder recorder(int user) {
        Recorder recorder =
                new Recorder(
                        MappedMemory.addressOf(
                                bytes.slice(
                                        HEADER_BYTES + 2 * user * POSITION_BYTES,
                                        2 * POSITION_BYTES)));
        recorder.clear();
        return recorder;
    }

    /** The positions of one user: in the checksums, and in the table that they verify. */
    final class Recorder {

        private final long address;
        private final ByteBuffer position = ByteBuffer.allocateDirect(POSITION_BYTES);
        private final long positionAddress = MappedMemory.addressOf(position);

        private Recorder(long address) {
            this.address = address;
        }

        void record(ShardTable table, ByteBuffer key) {
            int length = Math.min(MAX_KEY_BYTES, key.limit());
            position.put(0, (byte) (table.number() + 1))
                    .putChar(2, (char) length)
                    .put(KEY_OFFSET, key, 0, length);
            store(table == ShardTable.CHECKSUMS ? POSITION_BYTES : 0, KEY_OFFSET + length);
        }

        void clear() {
            position.put(0, (byte) 0);
            store(0, 1);
            store(POSITION_BYTES, 1);
        }

        /** The tables' locks keep this from running while the trace is being closed. */
        private void store(int offset, int length) {
            if (arena.scope().isAlive()) {
                MappedMemory.copy(positionAddress, address + offset, length);
            }
        }
    }
}
