package coterie.storage.lmdb;

import coterie.storage.core.DiskSpace;
import coterie.storage.core.Engine;
import java.nio.channels.FileChannel;
import java.nio.file.Files;
import java.io.IOException;
import java.nio.file.Path;
import coterie.storage.core.Salvage;
import java.nio.file.StandardCopyOption;

/**
 * Replaces a closed shard's data file with its {@link Salvage}. As in a {@link Compaction}, a copy
 * takes the file's place by a rename, and a crash before that leaves only a temporary directory.
 */
final class FileSalvage {

    static final String DIRECTORY_NAME = "salvaging";

    private FileSalvage() {}

    /**
     * @param keptIn a new directory for the corrupt file
     */
    static Salvage.Result run(Path directory, Path keptIn, Salvage.Shard shard) throws IOException {
        Path data = directory.resolve(LmdbTables.FILE_NAME);
        Path temporary = directory.resolve(DIRECTORY_NAME);
        NativeCode.deleteRecursively(temporary);
        try {
            if (Files.notExists(data)) {
                Files.createFile(data);
            }
            Salvage.Result result;
            try (FileChannel file = FileChannel.open(data);
                    LmdbTables copy = LmdbTables.open(temporary, shard.settings());
                    LmdbTables scratch = LmdbTables.open(temporary.resolve("scratch"), shard.settings())) {
                DiskSpace space = new DirectorySpace(directory, shard.settings().reserveBytes());
                Engine.Disk target = new Engine.Disk(copy, SegmentFile.inDirectory(directory), space, false);
                result = Salvage.run(shard, new DamagedFile(file), target, scratch);
            }
            // With a link, no crash finds the shard without a file.
            Files.createLink(Files.createDirectories(keptIn).resolve(LmdbTables.FILE_NAME), data);
            DurableFile.syncDirectory(keptIn);
            DurableFile.syncDirectory(keptIn.resolve(".."));
            Files.move(temporary.resolve(LmdbTables.FILE_NAME), data, StandardCopyOption.ATOMIC_MOVE);
            Files.deleteIfExists(directory.resolve(AccessTrace.FILE_NAME));
            DurableFile.syncDirectory(directory);
            return result;
        } finally {
            NativeCode.deleteRecursively(temporary);
        }
    }
}
