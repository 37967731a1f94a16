package coterie.cli.backup;

import static java.nio.file.LinkOption.NOFOLLOW_LINKS;
import static java.nio.file.StandardOpenOption.CREATE_NEW;
import static java.nio.file.StandardOpenOption.WRITE;

import coterie.storage.lmdb.file.DurableFile;
import java.io.IOException;
import java.nio.channels.FileChannel;
import java.nio.channels.OverlappingFileLockException;
import java.nio.file.DirectoryStream;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import org.apache.commons.io.file.PathUtils;

/**
 * The temporary directory of one {@code backup-all}, which only its owner can read. It is locked
 * while the command runs, so that a later command can recognize and delete the directory of one
 * that was killed.
 */
final class BackupWorkspace implements AutoCloseable {

    private static final String PREFIX = "coterie-backup-";
    private static final String LOCK = "lock";

    private final Path parent;
    private final boolean ownsParent;
    private final Path directory;
    private final FileChannel lock;

    /**
     * @param ownsParent whether the parent is deleted too, if nothing else is in it
     */
    BackupWorkspace(Path parent, boolean ownsParent) throws IOException {
        this.parent = DurableFile.createDirectories(parent);
        this.ownsParent = ownsParent;
        this.directory = Files.createTempDirectory(parent, PREFIX);
        this.lock = FileChannel.open(directory.resolve(LOCK), CREATE_NEW, WRITE);
        var _ = lock.lock();
        try (DirectoryStream<Path> others = Files.newDirectoryStream(parent, PREFIX + "*")) {
            for (Path other : others) {
                deleteIfAbandoned(other);
            }
        }
    }

    private void deleteIfAbandoned(Path other) {
        try {
            if (other.equals(directory)
                    || !Files.isDirectory(other, NOFOLLOW_LINKS)
                    || !Files.getOwner(other, NOFOLLOW_LINKS).equals(Files.getOwner(directory))) {
                return;
            }
            try (FileChannel otherLock = FileChannel.open(other.resolve(LOCK), WRITE)) {
                if (otherLock.tryLock() != null) {
                    PathUtils.deleteDirectory(other);
                }
            }
        } catch (IOException | OverlappingFileLockException _) {
            // It is in use, or not a workspace.
        }
    }

    Path directory() {
        return directory;
    }

    /** Moves the files durably to a new directory beside this one, and returns that. */
    Path keep(String name, List<Path> files) throws IOException {
        Path staged = Files.createTempDirectory(directory, name);
        for (Path file : files) {
            try (FileChannel channel = FileChannel.open(file, WRITE)) {
                channel.force(true);
            }
            Files.move(file, staged.resolve(file.getFileName()));
        }
        DurableFile.syncDirectory(staged);
        Path kept = Files.move(staged, parent.resolve(name));
        DurableFile.syncDirectory(parent);
        return kept;
    }

    @Override
    public synchronized void close() throws IOException {
        lock.close();
        if (Files.exists(directory)) {
            PathUtils.deleteDirectory(directory);
        }
        if (ownsParent) {
            var _ = parent.toFile().delete();
        }
    }
}
