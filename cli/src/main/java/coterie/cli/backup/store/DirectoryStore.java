package coterie.cli.backup.store;

import static java.nio.file.LinkOption.NOFOLLOW_LINKS;
import static java.nio.file.StandardOpenOption.CREATE;
import static java.nio.file.StandardOpenOption.WRITE;

import coterie.config.FileProblem;
import coterie.storage.lmdb.file.DurableFile;
import java.io.IOException;
import java.io.InputStream;
import java.nio.channels.Channels;
import java.nio.channels.FileChannel;
import java.nio.channels.FileLock;
import java.nio.file.DirectoryNotEmptyException;
import java.nio.file.FileAlreadyExistsException;
import java.nio.file.FileSystemException;
import java.nio.file.Files;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.nio.file.attribute.PosixFilePermissions;
import java.util.List;
import java.util.Objects;
import java.util.Optional;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import org.apache.commons.io.input.ProxyInputStream;

/** A cluster backup in a directory. Only the owner can read what it creates. */
public record DirectoryStore(Path directory) implements BackupStore {

    public static final String LOCK_FILE = ".lock";

    /** What a mount point, or a command that failed or was killed, leaves in the directory. */
    private static final Pattern LEFTOVER =
            Pattern.compile(
                    "lost\\+found|\\.work|\\.lock|backup\\.json\\.\\d+\\.part"
                            + "|\\p{XDigit}{8}(-\\p{XDigit}{4}){3}-\\p{XDigit}{12}");

    @Override
    public void prepareForBackup() throws IOException {
        Path manifest = directory.resolve(BackupManifest.NAME);
        if (Files.exists(manifest, NOFOLLOW_LINKS)) {
            throw new IOException(directory + " " + ALREADY_USED);
        }
        try {
            createDirectories(directory);
            Optional<String> foreign = firstForeignFile();
            if (foreign.isPresent()) {
                throw new IOException("it is not empty: it contains " + foreign.get());
            }
            Files.delete(createPartialFile(manifest));
        } catch (IOException e) {
            throw failure("write a backup to", directory, e);
        }
    }

    private Optional<String> firstForeignFile() throws IOException {
        try (Stream<Path> entries = Files.list(directory)) {
            return entries.map(entry -> String.valueOf(entry.getFileName()))
                    .filter(LEFTOVER.asMatchPredicate().negate())
                    .min(String::compareTo);
        }
    }

    @Override
    public void put(String name, Path file) throws IOException {
        Path target = resolve(name);
        try {
            createDirectories(parent(target));
            Path partial = createPartialFile(target);
            try {
                // A copy works across file systems, and does not inherit the file's permissions.
                try (FileChannel channel = FileChannel.open(partial, WRITE)) {
                    Files.copy(file, Channels.newOutputStream(channel));
                    channel.force(true);
                }
                publish(partial, target);
            } finally {
                Files.deleteIfExists(partial);
            }
            DurableFile.syncDirectory(parent(target));
        } catch (IOException e) {
            throw failure("write", target, e);
        }
        Files.delete(file);
    }

    /** Unlike a rename, a link fails atomically if its name is taken. */
    private void publish(Path partial, Path target) throws IOException {
        try {
            Files.createLink(target, partial);
        } catch (FileSystemException | UnsupportedOperationException _) {
            renameUnlessTaken(partial, target);
        }
    }

    /**
     * For file systems without hard links. The lock ends with its process, even if it is killed.
     */
    void renameUnlessTaken(Path partial, Path target) throws IOException {
        if (Files.exists(target, NOFOLLOW_LINKS)) {
            throw new IOException("it already exists");
        }
        // A file lock does not exclude the threads of its own process.
        synchronized (DirectoryStore.class) {
            try (FileChannel lock = FileChannel.open(directory.resolve(LOCK_FILE), CREATE, WRITE);
                    FileLock _ = lock.lock()) {
                Files.move(partial, target);
            } catch (FileAlreadyExistsException e) {
                throw new IOException("it already exists", e);
            }
        }
    }

    /** A temporary file is readable only by its owner. */
    private static Path createPartialFile(Path target) throws IOException {
        return Files.createTempFile(parent(target), target.getFileName() + ".", ".part");
    }

    private static void createDirectories(Path path) throws IOException {
        DurableFile.createDirectories(
                path,
                PosixFilePermissions.asFileAttribute(PosixFilePermissions.fromString("rwx------")));
    }

    @Override
    public InputStream open(String name) throws IOException {
        Path file = resolve(name);
        try {
            // The JDK's read errors do not name the file.
            return new ProxyInputStream(Files.newInputStream(file)) {
                @Override
                protected void handleIOException(IOException e) throws IOException {
                    throw failure("read", file, e);
                }
            };
        } catch (NoSuchFileException e) {
            throw new NoSuchFileException(file.toString(), null, FileProblem.reason(e));
        } catch (IOException e) {
            throw failure("read", file, e);
        }
    }

    @Override
    public List<String> list() throws IOException {
        try (Stream<Path> entries = Files.list(directory)) {
            return entries.map(entry ->
                            entry.getFileName()
                                    + (Files.isDirectory(entry, NOFOLLOW_LINKS) ? "/" : ""))
                    .sorted()
                    .toList();
        } catch (IOException e) {
            throw failure("list", directory, e);
        }
    }

    @Override
    public BackupStore child(String name) throws IOException {
        return new DirectoryStore(resolve(name));
    }

    @Override
    public void delete(String name) throws IOException {
        Path file = resolve(name);
        try {
            if (Files.deleteIfExists(file) && name.equals(BackupManifest.NAME)) {
                // A power loss must not bring the manifest back without its files.
                DurableFile.syncDirectory(parent(file));
            }
            if (name.contains("/")) {
                Files.deleteIfExists(parent(file));
            }
        } catch (DirectoryNotEmptyException _) {
            // The directory is removed with its last file.
        } catch (IOException e) {
            throw failure("delete", file, e);
        }
    }

    @Override
    public String describe(String name) {
        return directory.resolve(name).toString();
    }

    @Override
    public void close() {}

    private Path resolve(String name) throws IOException {
        if (!BackupStore.isValidName(name)) {
            throw new IOException("'" + name + "' is not the name of a file in " + directory);
        }
        return directory.resolve(name);
    }

    private static Path parent(Path path) {
        return Objects.requireNonNull(path.toAbsolutePath().getParent());
    }

    private static IOException failure(String action, Path path, IOException cause) {
        return new IOException(
                "cannot " + action + " " + path + ": " + FileProblem.reason(cause), cause);
    }
}
