package coterie.cli.backup;

import static java.nio.charset.StandardCharsets.UTF_8;
import static java.nio.file.StandardOpenOption.CREATE;
import static java.nio.file.StandardOpenOption.WRITE;

import coterie.cli.api.ProblemException;
import coterie.cli.backup.store.BackupManifest.StoredFile;
import coterie.cli.backup.store.BackupStore;
import coterie.cli.backup.store.ManifestJson;
import coterie.cli.backup.store.VerifyingStream;
import coterie.config.FileProblem;
import coterie.storage.lmdb.file.DurableFile;
import java.io.IOException;
import java.io.OutputStream;
import java.nio.channels.FileChannel;
import java.nio.channels.OverlappingFileLockException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.PosixFilePermissions;
import java.util.HexFormat;
import java.util.List;
import java.util.Map;
import java.util.stream.Stream;

/**
 * The private directory of one restore inside {@code --work}. It holds the saved progress and a
 * verified copy of the current file, and is locked while a command uses it.
 */
final class RestoreDirectory implements AutoCloseable {

    private static final String LOCK = "lock";
    private static final String COPY = "current.gz";
    private static final int BUFFER_BYTES = 1 << 16;

    private final Path directory;
    private final FileChannel lock;

    /** Opens the directory that the same backup, cluster and selection had before, if any. */
    RestoreDirectory(Path parent, String backupId, String clusterId, RestoreSelection selection)
            throws IOException {
        StringBuilder key = new StringBuilder(backupId + " " + clusterId);
        selection
                .entries()
                .forEach(entry -> key.append(" " + entry.source() + " " + entry.title()));
        byte[] digest = ManifestJson.sha256().digest(key.toString().getBytes(UTF_8));
        directory = parent.resolve("restore-" + HexFormat.of().formatHex(digest, 0, 16));
        try {
            DurableFile.createDirectories(
                    directory,
                    PosixFilePermissions.asFileAttribute(
                            PosixFilePermissions.fromString("rwx------")));
            lock = FileChannel.open(directory.resolve(LOCK), CREATE, WRITE);
        } catch (IOException e) {
            throw unwritable(parent, e);
        }
        if (!tryLock()) {
            lock.close();
            throw new ProblemException(
                    "not-restored: the same restore is already running, and uses " + directory);
        }
    }

    /** Unlike a temporary directory, this survives a reboot, and no other user can prepare it. */
    static Path defaultParent(Map<String, String> environment) {
        Path state = Path.of(environment.getOrDefault("XDG_STATE_HOME", ""));
        Path home = Path.of(environment.getOrDefault("HOME", System.getProperty("user.home")));
        if (!state.isAbsolute() && !home.isAbsolute()) {
            throw new ProblemException("not-restored: there is no home directory; use --work");
        }
        return (state.isAbsolute() ? state : home.resolve(".local/state")).resolve("coterie");
    }

    static IOException unwritable(Path path, IOException cause) {
        return new IOException(
                "cannot write to %s: %s; --work selects another directory"
                        .formatted(path, FileProblem.reason(cause)),
                cause);
    }

    private boolean tryLock() throws IOException {
        try {
            return lock.tryLock() != null;
        } catch (OverlappingFileLockException _) {
            return false;
        }
    }

    Path path() {
        return directory;
    }

    /** Returns a verified copy of the file, which replaces the previous copy. */
    Path fetch(BackupStore store, StoredFile file) throws IOException {
        Path copy = directory.resolve(COPY);
        try (VerifyingStream in = VerifyingStream.open(store, file, _ -> {});
                OutputStream out = Files.newOutputStream(copy)) {
            byte[] buffer = new byte[BUFFER_BYTES];
            for (int count = in.read(buffer); count >= 0; count = in.read(buffer)) {
                try {
                    out.write(buffer, 0, count);
                } catch (IOException e) {
                    throw unwritable(copy, e);
                }
            }
            in.requireIntact();
        }
        return copy;
    }

    /** After this, the same command is a new restore. */
    void deleteProgress() throws IOException {
        for (Path file : filesExceptLock()) {
            Files.delete(file);
        }
        DurableFile.syncDirectory(directory);
    }

    private List<Path> filesExceptLock() throws IOException {
        try (Stream<Path> files = Files.list(directory)) {
            return files.filter(file -> !file.endsWith(LOCK)).toList();
        }
    }

    /** Removes the directory unless it has progress. */
    @Override
    public void close() throws IOException {
        try (lock) {
            Files.deleteIfExists(directory.resolve(COPY));
            if (filesExceptLock().isEmpty()) {
                Files.delete(directory.resolve(LOCK));
                Files.delete(directory);
            }
        }
    }
}
