package coterie.storage.lmdb;

import coterie.storage.core.tables.CorruptShardException;
import coterie.storage.lmdb.file.MarkFile;
import coterie.storage.lmdb.page.DamagedFile;
import coterie.storage.lmdb.page.PageValidator;
import coterie.storage.log.LogMark;
import coterie.storage.scan.ShardTable;
import java.io.IOException;
import java.nio.channels.FileChannel;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;

/** Validates a shard's data file before LMDB opens it. */
final class StartupCheck {

    /** How much of each table an ordinary start validates. */
    static final int ROWS_PER_TABLE = 2_048;

    private static final long BYTES_PER_TABLE = 512L << 10;

    private StartupCheck() {}

    /**
     * Rejects a data file of release 0.4.0 or earlier that lies beside a newer release's mark.
     * Those releases wrote no mark, so restoring their directory over a newer one leaves the newer
     * mark in place. The intact file would then count as rolled back, and a salvage would discard
     * its rows.
     */
    static void rejectLeftoverMark(Path directory) throws IOException {
        Path path = directory.resolve(LmdbTables.FILE_NAME);
        LogMark mark = LogMark.decode(new MarkFile(directory).read());
        if (mark == null || Files.notExists(path)) {
            return;
        }
        try (FileChannel file = FileChannel.open(path)) {
            if (new DamagedFile(file, false).isOfOlderReleaseAndBefore(mark.released())) {
                throw new DirectoryRejectedException(
                        DirectoryRejectedException.Reason.CORRUPT,
                        directory,
                        "has a data.mdb of an older version, and a file 'synced' that a newer"
                                + " version left. If you have restored the whole data directory,"
                                + " delete shard-*/synced. Otherwise move this data.mdb away");
            }
        }
    }

    /**
     * @throws CorruptShardException if the file is corrupt
     */
    static void run(Path directory, boolean isSuspect) throws IOException {
        Path path = directory.resolve(LmdbTables.FILE_NAME);
        if (Files.notExists(path) || Files.size(path) == 0) {
            if (Files.exists(directory.resolve(MarkFile.FILE_NAME))) {
                throw new CorruptShardException("it is missing or empty");
            }
            return;
        }
        // Open the file for writing, although nothing is written. A missing permission then fails
        // here, with the file's name, and not later in LMDB.
        try (FileChannel file =
                FileChannel.open(path, StandardOpenOption.READ, StandardOpenOption.WRITE)) {
            PageValidator pages = new PageValidator(file);
            pages.checkFreeList();
            for (ShardTable table : ShardTable.values()) {
                // Always validate all of the saved Merkle trees, because every start reads and
                // replaces them.
                boolean isWhole = isSuspect || table == ShardTable.TREES;
                var _ =
                        pages.check(
                                table,
                                new byte[0],
                                isWhole ? Long.MAX_VALUE : ROWS_PER_TABLE,
                                isWhole ? Long.MAX_VALUE : BYTES_PER_TABLE);
            }
        }
    }
}
