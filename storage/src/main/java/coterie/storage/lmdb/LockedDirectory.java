package coterie.storage.lmdb;

import coterie.ring.ClusterId;
import coterie.ring.NodeId;
import coterie.storage.ShardMap;
import coterie.storage.core.ShardCopy;
import coterie.storage.core.StorageSettings;
import coterie.storage.lmdb.DirectoryRejectedException.Reason;
import java.io.IOException;
import java.io.InputStream;
import java.nio.channels.FileChannel;
import java.nio.channels.FileLock;
import java.nio.channels.OverlappingFileLockException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.security.SecureRandom;
import java.util.random.RandomGenerator;
import java.util.regex.Pattern;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import org.lmdbjava.LmdbException;

/**
 * A data directory that is exclusively locked, but not necessarily assigned to a node and cluster
 * yet. A joining node learns its cluster from its peers.
 *
 * <p>The initial contents of an empty directory are written before {@link #open}, which assigns the
 * directory to a node permanently. Not thread-safe.
 */
public final class LockedDirectory implements AutoCloseable {

    static final String LOCK_NAME = "lock";

    private static final System.Logger LOG = System.getLogger(LockedDirectory.class.getName());

    /** What Linux and macOS call the file systems whose files other machines may change. */
    private static final Pattern REMOTE_FILE_SYSTEMS =
            Pattern.compile(
                    "nfs[0-9]*|cifs|smb[a-z0-9]*|9p|virtiofs|vboxsf|afs|afpfs|webdav|ceph|lustre|gpfs|gfs2|ocfs2|beegfs"
                            + "|fuse\\.(sshfs|rclone|davfs2?|ceph|.*gluster.*|.*s3.*|gcsfuse|juicefs|grpcfuse)");

    private final Path path;
    private final @Nullable DirectoryLabel label;
    private final FileChannel lockFile;

    private LockedDirectory(Path path, @Nullable DirectoryLabel label, FileChannel lockFile) {
        this.path = path;
        this.label = label;
        this.lockFile = lockFile;
    }

    /**
     * Claims a directory, and makes it if there is none.
     *
     * @throws DirectoryRejectedException if it is in use, damaged, or of a newer format
     * @throws IOException if it cannot be read or written
     */
    public static LockedDirectory acquire(Path path) throws IOException {
        Files.createDirectories(path);
        FileChannel lockFile = lock(path);
        try {
            warnIfRemote(path);
            return new LockedDirectory(path, readLabel(path), lockFile);
        } catch (IOException | RuntimeException e) {
            lockFile.close();
            throw e;
        }
    }

    /** Whether there is a directory that version 0.1.0 created. It need not be claimed for that. */
    public static boolean isFromFirstRelease(Path path) {
        try {
            return DirectoryLabel.read(path).release() == 1;
        } catch (IOException _) {
            return false;
        }
    }

    /** Some containers hide where a directory is mounted, which is no reason not to use it. */
    private static void warnIfRemote(Path path) {
        String type;
        try {
            type = Files.getFileStore(path).type();
        } catch (IOException e) {
            LOG.log(System.Logger.Level.DEBUG, "the file system of " + path + " is not known", e);
            return;
        }
        if (isRemote(type)) {
            LOG.log(
                    System.Logger.Level.WARNING,
                    "data directory {0} is on a remote file system ({1}), where LMDB cannot"
                            + " guarantee integrity; move it to a local disk, or make sure that no"
                            + " other machine ever opens it",
                    path,
                    type);
        }
    }

    /** Whether files on a file system of this type may change behind LMDB's back. */
    static boolean isRemote(String type) {
        return REMOTE_FILE_SYSTEMS.matcher(type).matches();
    }

    @SuppressWarnings("StreamResourceLeak") // the channel stays open as long as the lock is to hold
    private static FileChannel lock(Path path) throws IOException {
        FileChannel channel =
                FileChannel.open(
                        path.resolve(LOCK_NAME),
                        StandardOpenOption.CREATE,
                        StandardOpenOption.WRITE);
        FileLock lock;
        try {
            lock = channel.tryLock();
        } catch (OverlappingFileLockException e) {
            lock = null;
        }
        if (lock == null) {
            channel.close();
            throw new DirectoryRejectedException(
                    Reason.IN_USE, path, "is in use by another process; each node needs its own");
        }
        return channel;
    }

    private static @Nullable DirectoryLabel readLabel(Path path) throws IOException {
        if (Files.exists(path.resolve(DirectoryLabel.FILE_NAME))) {
            return DirectoryLabel.read(path);
        }
        if (hasShards(path)) {
            throw new DirectoryRejectedException(
                    Reason.CORRUPT,
                    path,
                    "is corrupt: it has shards, but its file "
                            + DirectoryLabel.FILE_NAME
                            + " is missing");
        }
        return null;
    }

    private static boolean hasShards(Path path) throws IOException {
        try (Stream<Path> files = Files.list(path)) {
            return files.anyMatch(
                    file -> file.getFileName().toString().startsWith(DataDirectory.SHARD_PREFIX));
        }
    }

    /** The cluster that it belongs to, or null where it is nobody's yet. */
    public @Nullable ClusterId cluster() {
        return label == null ? null : label.cluster();
    }

    /** The node that it belongs to, or null where it is nobody's yet. */
    public @Nullable NodeId node() {
        return label == null ? null : label.node();
    }

    /** The file for what the node knows of the cluster's agreement. */
    public DurableFile metadataLogFile() {
        return new DurableFile(path, DataDirectory.METADATA_FILE_NAME);
    }

    /** The file for what the node remembers of its own lives and of other members'. */
    public DurableFile runHistoryFile() {
        return DurableFile.withCopyDetection(path, DataDirectory.RUN_HISTORY_FILE_NAME);
    }

    /** Whether it has fewer shards than were made in it. They would be made again, and empty. */
    public boolean hasMissingShards() {
        return label != null
                && IntStream.range(0, label.shards().shards())
                        .anyMatch(shard ->
                                !Files.exists(path.resolve(DataDirectory.SHARD_PREFIX + shard)));
    }

    /**
     * Opens it as this node's. The directory is the claim's no more if this returns.
     *
     * @param settings whose number of shards is heard only if the directory was nobody's
     * @throws DirectoryRejectedException if it belongs to another node or cluster
     */
    public DataDirectory open(ClusterId cluster, NodeId node, StorageSettings settings)
            throws IOException {
        return open(cluster, node, settings, new SecureRandom());
    }

    DataDirectory open(
            ClusterId cluster, NodeId node, StorageSettings settings, RandomGenerator random)
            throws IOException {
        NativeCode.load(path);
        DirectoryLabel currentLabel = label;
        if (currentLabel == null) {
            currentLabel =
                    new DirectoryLabel(
                            cluster, node, new ShardMap(settings.shards()), random.nextLong());
            currentLabel.write(path);
        } else if (!currentLabel.cluster().equals(cluster)) {
            throw new DirectoryRejectedException(
                    Reason.OTHER_CLUSTER,
                    path,
                    "belongs to the cluster "
                            + currentLabel.cluster()
                            + ", but this node belongs to the cluster "
                            + cluster);
        } else if (!currentLabel.node().equals(node)) {
            throw new DirectoryRejectedException(
                    Reason.OTHER_NODE,
                    path,
                    "belongs to the node " + currentLabel.node() + ", but this node is " + node);
        } else {
            currentLabel = currentLabel.raiseFormat(path, DirectoryLabel.FORMAT_OF_FIRST_RELEASE);
        }
        return new DataDirectory(path, currentLabel, settings, random, lockFile);
    }

    /**
     * Makes a shard of what {@link DirectorySnapshot#writeShard} wrote. No node starts on the
     * directory until it has its {@link #label}.
     *
     * @param isSingleNodeRestore see {@link ShardCopy#restore}
     */
    public void restoreShard(int shard, InputStream rows, boolean isSingleNodeRestore)
            throws IOException {
        NativeCode.load(path);
        Path directory = path.resolve(DataDirectory.SHARD_PREFIX + shard);
        try (LmdbTables tables = LmdbTables.open(directory, StorageSettings.defaults(1))) {
            ShardCopy.restore(rows, tables::commit, isSingleNodeRestore);
        } catch (IOException | LmdbException e) {
            // A failure to enlarge the map is not wrapped.
            if ((e instanceof LmdbException ? e : e.getCause())
                    instanceof LmdbException lmdbError) {
                throw new IOException(StorageErrors.reason(lmdbError), e);
            }
            throw e;
        }
        DurableFile.syncDirectory(directory);
    }

    /** Makes a restored directory the node's. */
    public void writeLabel(ClusterId cluster, NodeId node, int shards, int release)
            throws IOException {
        new DirectoryLabel(
                        cluster,
                        node,
                        new ShardMap(shards),
                        new SecureRandom().nextLong(),
                        DirectoryLabel.FORMAT_OF_FIRST_RELEASE,
                        release)
                .write(path);
    }

    /** Gives the directory back unopened. */
    @Override
    public void close() throws IOException {
        lockFile.close();
    }
}
