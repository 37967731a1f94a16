package coterie.storage.lmdb;

import static java.nio.file.StandardOpenOption.CREATE;
import static java.nio.file.StandardOpenOption.WRITE;

import coterie.storage.lmdb.file.DurableFile;
import coterie.storage.lmdb.file.OwnerOnly;
import java.io.IOException;
import java.nio.channels.FileChannel;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Set;
import java.util.stream.Stream;

/**
 * A directory into which a backup is being restored. A marker file identifies what a failed restore
 * has left there, so that the next one can remove it.
 */
public final class RestoreTarget implements AutoCloseable {

    /** The name for a temporary copy of a backup in the directory. */
    public static final String INPUT_NAME = "restore.input";

    private static final String MARKER_NAME = "restore.unfinished";

    /**
     * Files that do not count as data. Kubernetes pods of 0.2.0 wrote pod-id, and the JVM writes
     * crash.log.
     */
    private static final Set<String> IGNORED_FILES =
            Set.of(
                    "lost+found",
                    "pod-id",
                    "crash.log",
                    LockedDirectory.LOCK_NAME,
                    NativeCode.DIRECTORY_NAME,
                    INPUT_NAME,
                    MARKER_NAME);

    private final Path path;
    private final FileChannel marker;

    private RestoreTarget(Path path, FileChannel marker) {
        this.path = path;
        this.marker = marker;
    }

    /** Fails unless the directory is absent, is empty, or has only what a failed restore left. */
    public static void requireEmpty(Path path) throws IOException {
        boolean isUnfinished = Files.exists(path.resolve(MARKER_NAME));
        for (Path file : Files.exists(path) ? files(path) : List.<Path>of()) {
            String name = String.valueOf(file.getFileName());
            if (!IGNORED_FILES.contains(name) && !(isUnfinished && isWrittenByRestore(name))) {
                throw new IOException(
                        path + " is not empty: it contains " + name + "; nothing was overwritten");
            }
        }
    }

    /** Creates or empties the directory, and keeps other restores out of it. */
    @SuppressWarnings("StreamResourceLeak") // the channel holds the lock until close
    public static RestoreTarget begin(Path path) throws IOException {
        requireEmpty(OwnerOnly.createDirectory(path));
        FileChannel marker = FileChannel.open(path.resolve(MARKER_NAME), CREATE, WRITE);
        try {
            if (marker.tryLock() == null) {
                throw new IOException("another restore into " + path + " is in progress");
            }
            DurableFile.syncDirectory(path);
            RestoreTarget target = new RestoreTarget(path, marker);
            target.removeUnfinished();
            return target;
        } catch (IOException e) {
            marker.close();
            throw e;
        }
    }

    private static boolean isWrittenByRestore(String name) {
        return name.startsWith(DataDirectory.SHARD_PREFIX)
                || name.startsWith(DataDirectory.METADATA_FILE_NAME)
                || name.startsWith(DirectoryLabel.FILE_NAME + ".");
    }

    /**
     * Deletes the files of an unfinished restore. The directory's label file is written last, so
     * its presence means that the restore is complete.
     */
    private void removeUnfinished() throws IOException {
        if (Files.exists(path.resolve(DirectoryLabel.FILE_NAME))) {
            return;
        }
        for (Path file : files(path)) {
            if (isWrittenByRestore(String.valueOf(file.getFileName()))) {
                NativeCode.deleteRecursively(file);
            }
        }
    }

    private static List<Path> files(Path path) throws IOException {
        try (Stream<Path> files = Files.list(path)) {
            return files.sorted().toList();
        }
    }

    /** Removes what was written, unless the restore is complete. */
    @Override
    public void close() throws IOException {
        try (marker) {
            removeUnfinished();
            Files.deleteIfExists(path.resolve(MARKER_NAME));
            DurableFile.syncDirectory(path);
        }
    }
}
