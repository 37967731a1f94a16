package coterie.cli.backup;

import static java.nio.file.StandardOpenOption.WRITE;

import coterie.storage.lmdb.DurableFile;
import java.io.IOException;
import java.io.InputStream;
import java.nio.channels.FileChannel;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Objects;

/** A cluster backup in a directory. */
record DirectoryStore(Path directory) implements BackupStore {

    @Override
    public void prepareForBackup() throws IOException {
        if (Files.exists(Files.createDirectories(directory).resolve(BackupManifest.NAME))) {
            throw new IOException(directory + " already contains a backup");
        }
    }

    @Override
    public void put(String name, Path file) throws IOException {
        Path target = directory.resolve(name);
        Path parent = Files.createDirectories(Objects.requireNonNull(target.getParent()));
        try (FileChannel channel = FileChannel.open(file, WRITE)) {
            channel.force(true);
        }
        Files.move(file, target);
        DurableFile.syncDirectory(parent);
    }

    @Override
    public InputStream open(String name) throws IOException {
        return Files.newInputStream(directory.resolve(name));
    }

    @Override
    public void delete(String name) throws IOException {
        Files.deleteIfExists(directory.resolve(name));
    }

    @Override
    public String describe(String name) {
        return directory.resolve(name).toString();
    }

    @Override
    public void close() {}
}
