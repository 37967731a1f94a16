package coterie.storage.lmdb;

import coterie.storage.core.Engine;
import coterie.storage.core.Salvage;
import coterie.storage.core.runtime.DiskSpace;
import coterie.storage.lmdb.file.DirectorySpace;
import coterie.storage.lmdb.file.DurableFile;
import coterie.storage.lmdb.file.OwnerOnly;
import coterie.storage.lmdb.file.SegmentFile;
import coterie.storage.lmdb.page.DamagedFile;
import java.io.IOException;
import java.nio.channels.FileChannel;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
import java.util.stream.Stream;

/**
 * Replaces a closed shard's data file with its {@link Salvage}. It only renames files, because not
 * every file system has hard links. After a crash, {@link #cleanUp} leaves the old file or the new.
 */
final class FileSalvage {

    static final String DIRECTORY_NAME = "salvaging";

    /** The name of the copy once it is complete. */
    static final String COMPLETE_NAME = "salvaged.mdb";

    /**
     * The file that a salvage creates if it leaves corrupt rows. It makes the node scrub the shard,
     * even after a restart, and is deleted once the scrub has found those rows.
     */
    static final String UNSCRUBBED_NAME = "unscrubbed";

    private FileSalvage() {}

    /**
     * @param keptIn a new directory for the corrupt file
     * @param skipsBadSectors if not, a read error fails the salvage
     */
    static Salvage.Result run(
            Path directory, Path keptIn, Salvage.Shard shard, boolean skipsBadSectors)
            throws IOException {
        Path data = directory.resolve(LmdbTables.FILE_NAME);
        cleanUp(directory);
        try {
            if (Files.notExists(data)) {
                Files.createFile(data);
            }
            Salvage.Result result = copy(directory, shard, skipsBadSectors);
            if (result.corruptRows() > 0) {
                Files.write(directory.resolve(UNSCRUBBED_NAME), new byte[0]);
            }
            Files.move(
                    directory.resolve(DIRECTORY_NAME).resolve(LmdbTables.FILE_NAME),
                    directory.resolve(COMPLETE_NAME),
                    StandardCopyOption.ATOMIC_MOVE);
            DurableFile.syncDirectory(directory);
            Files.move(data, OwnerOnly.createDirectory(keptIn).resolve(LmdbTables.FILE_NAME));
            DurableFile.syncDirectory(keptIn);
            Files.deleteIfExists(directory.resolve(StartCounter.FILE_NAME));
            return result;
        } finally {
            cleanUp(directory);
        }
    }

    private static Salvage.Result copy(Path directory, Salvage.Shard shard, boolean skipsBadSectors)
            throws IOException {
        Path temporary = directory.resolve(DIRECTORY_NAME);
        DiskSpace space = new DirectorySpace(directory, shard.settings().reserveBytes());
        requireSpace(directory, shard.hasChecksums(), space.usableBytes());
        try (FileChannel file = FileChannel.open(directory.resolve(LmdbTables.FILE_NAME));
                LmdbTables copy = LmdbTables.open(temporary, shard.settings());
                LmdbTables scratch =
                        LmdbTables.open(temporary.resolve("scratch"), shard.settings())) {
            DamagedFile damaged = new DamagedFile(file, skipsBadSectors);
            Engine.Disk target =
                    new Engine.Disk(copy, SegmentFile.inDirectory(directory), space, false, false);
            Salvage.Result result = Salvage.run(shard, damaged, target, scratch);
            damaged.requireOnlyBadSectorsSkipped();
            return result;
        }
    }

    /**
     * Throws unless the disk has room for the salvaged copy. A corrupt file cannot tell how much of
     * it is in use, so the copy is assumed to be as large as the whole file.
     */
    static void requireSpace(Path directory, boolean hasChecksums, long usableBytes)
            throws IOException {
        // Without checksums, each row is stored twice: in the scratch tables, and in the copy.
        long bytes =
                Files.size(directory.resolve(LmdbTables.FILE_NAME)) * (hasChecksums ? 1 : 2)
                        + Compaction.MIN_FREE_BYTES;
        try (Stream<Path> files = Files.list(directory)) {
            bytes +=
                    files.filter(SegmentFile::isSegmentFile)
                            .mapToLong(file -> file.toFile().length())
                            .sum();
        }
        if (usableBytes < bytes) {
            throw new IOException(
                    "the salvage needs %s MiB of free disk space, but there are %s MiB"
                            .formatted(Math.ceilDiv(bytes, 1 << 20), usableBytes >> 20));
        }
    }

    /** Completes a salvage that has moved the corrupt file away, and discards any other. */
    static void cleanUp(Path directory) throws IOException {
        Path data = directory.resolve(LmdbTables.FILE_NAME);
        Path complete = directory.resolve(COMPLETE_NAME);
        if (Files.exists(data)) {
            Files.deleteIfExists(complete);
        } else if (!Files.notExists(complete)) {
            Files.move(complete, data);
            DurableFile.syncDirectory(directory);
        }
        NativeCode.deleteRecursively(directory.resolve(DIRECTORY_NAME));
    }
}
