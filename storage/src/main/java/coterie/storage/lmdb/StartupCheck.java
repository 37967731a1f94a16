package coterie.storage.lmdb;

import coterie.storage.ShardTable;
import coterie.storage.core.CorruptShardException;
import java.io.IOException;
import java.nio.channels.FileChannel;
import java.nio.file.Files;
import java.nio.file.Path;

/** Validates a shard's data file before LMDB opens it. */
final class StartupCheck {

    /** How much of each table an ordinary start validates. */
    static final int ROWS_PER_TABLE = 2_048;

    private static final long BYTES_PER_TABLE = 512L << 10;

    private StartupCheck() {}

    /**
     * @throws CorruptShardException if the file is corrupt
     */
    static void run(Path directory, AccessTrace trace, boolean isSuspect) throws IOException {
        Path path = directory.resolve(LmdbTables.FILE_NAME);
        if (!Files.exists(path) || Files.size(path) == 0) {
            if (Files.exists(directory.resolve(MarkFile.FILE_NAME))) {
                throw new CorruptShardException("it is missing or empty");
            }
            return;
        }
        try (FileChannel file = FileChannel.open(path)) {
            PageValidator pages = new PageValidator(file);
            pages.checkFreeList();
            for (ShardTable table : ShardTable.values()) {
                // A start reads and replaces all saved trees anyway.
                boolean isWhole = isSuspect || table == ShardTable.TREES;
                var _ =
                        pages.check(
                                table,
                                new byte[0],
                                isWhole ? Long.MAX_VALUE : ROWS_PER_TABLE,
                                isWhole ? Long.MAX_VALUE : BYTES_PER_TABLE);
            }
            trace.forEachPosition((table, key) -> pages.check(table, key, 2, Long.MAX_VALUE));
        }
    }
}
