package coterie.storage.lmdb;

import coterie.ring.ClusterId;
import coterie.ring.NodeId;
import coterie.storage.ShardMap;
import coterie.storage.core.ShardCopy;
import coterie.storage.core.runtime.StorageSettings;
import coterie.storage.lmdb.DirectoryRejectedException.Reason;
import coterie.storage.lmdb.file.DurableFile;
import coterie.storage.lmdb.file.OwnerOnly;
import coterie.storage.lmdb.file.StorageErrors;
import java.io.IOException;
import java.io.InputStream;
import java.nio.channels.FileChannel;
import java.nio.channels.FileLock;
import java.nio.channels.OverlappingFileLockException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.security.SecureRandom;
import java.util.List;
import java.util.Objects;
import java.util.function.Consumer;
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

    /** The names on Linux and macOS of file system types whose files other machines may change. */
    private static final Pattern REMOTE_FILE_SYSTEMS =
            Pattern.compile(
                    "nfs[0-9]*|cifs|smb[a-z0-9]*|9p|virtiofs|vboxsf|afs|afpfs|webdav|ceph|lustre|gpfs|gfs2|ocfs2|beegfs"
                            + "|fuse\\.(sshfs|rclone|davfs2?|ceph|.*gluster.*|.*s3.*|gcsfuse|juicefs|grpcfuse)");

    private final Path path;
    private @Nullable DirectoryLabel label;
    private final FileChannel lockFile;

    private LockedDirectory(Path path, @Nullable DirectoryLabel label, FileChannel lockFile) {
        this.path = path;
        this.label = label;
        this.lockFile = lockFile;
    }

    /**
     * Locks a directory, which is created if necessary, and closes it to other users.
     *
     * @throws DirectoryRejectedException if it is in use, corrupt, or of a newer format
     * @throws IOException if it cannot be read or written
     */
    public static LockedDirectory acquire(Path path) throws IOException {
        OwnerOnly.tighten(
                OwnerOnly.createDirectory(path), isShared(path), LockedDirectory::canHoldData);
        return acquireUnchanged(path);
    }

    /** Whether other programs have directories in it, as in /var/lib. */
    private static boolean isShared(Path path) throws IOException {
        try (Stream<Path> entries = Files.list(path)) {
            return entries.filter(entry -> Files.isDirectory(entry) && !canHoldData(entry))
                    .map(entry -> String.valueOf(entry.getFileName()))
                    .anyMatch(name ->
                            !name.equals("lost+found")
                                    && !name.equals(NativeCode.DIRECTORY_NAME)
                                    && !name.startsWith(DataDirectory.PLACEHOLDER_PREFIX));
        }
    }

    private static boolean canHoldData(Path entry) {
        String name = String.valueOf(entry.getFileName());
        return name.startsWith(DataDirectory.SHARD_PREFIX)
                || name.startsWith(DataDirectory.CORRUPT_SHARD_PREFIX)
                || name.startsWith(DataDirectory.METADATA_FILE_NAME)
                || name.equals("crash.log");
    }

    private static LockedDirectory acquireUnchanged(Path path) throws IOException {
        FileChannel lockFile = lock(path);
        try {
            warnIfRemote(path);
            return new LockedDirectory(path, readLabel(path), lockFile);
        } catch (IOException | RuntimeException e) {
            lockFile.close();
            throw e;
        }
    }

    /**
     * Locks an existing directory for a {@link DirectoryCopy}, even if its label is missing or
     * corrupt.
     */
    public static LockedDirectory acquireToCopy(Path path, Consumer<String> warnings)
            throws IOException {
        if (Files.notExists(path.resolve(DirectoryLabel.FILE_NAME))
                && !(Files.isDirectory(path) && hasShards(path))) {
            throw new IOException(path + " is not a data directory");
        }
        try {
            return acquireUnchanged(path);
        } catch (DirectoryRejectedException e) {
            if (e.reason() != Reason.CORRUPT) {
                throw e;
            }
            DirectoryLabel label = DirectoryLabel.placeholder(path);
            warnings.accept(
                    "%s is missing or corrupt; the directory is assumed to have no shard after %s"
                            .formatted(
                                    path.resolve(DirectoryLabel.FILE_NAME),
                                    DataDirectory.SHARD_PREFIX + (label.shards().shards() - 1)));
            return new LockedDirectory(path, label, lock(path));
        }
    }

    /** An unknown file system type is not an error, because some containers hide their mounts. */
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

    /** Whether other machines may change files on a file system of this type. */
    static boolean isRemote(String type) {
        return REMOTE_FILE_SYSTEMS.matcher(type).matches();
    }

    @SuppressWarnings("StreamResourceLeak") // the channel must stay open to hold the lock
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
                            + " is missing"
                            + DirectoryLabel.REMEDY);
        }
        return null;
    }

    private static boolean hasShards(Path path) throws IOException {
        try (Stream<Path> files = Files.list(path)) {
            return files.anyMatch(
                    file -> file.getFileName().toString().startsWith(DataDirectory.SHARD_PREFIX));
        }
    }

    Path path() {
        return path;
    }

    DirectoryLabel label() {
        return Objects.requireNonNull(label);
    }

    /** The cluster that owns the directory, or null if the directory is unassigned. */
    public @Nullable ClusterId cluster() {
        return label == null ? null : label.cluster();
    }

    /** The node that owns the directory, or null if the directory is unassigned. */
    public @Nullable NodeId node() {
        return label == null ? null : label.node();
    }

    /** See {@link DataDirectory#directoryId}. Returns 0 if the directory is unassigned. */
    public long directoryId() {
        return label == null ? 0 : label.directoryId();
    }

    /** See {@link DataDirectory#mayTakeOver}. */
    public boolean mayTakeOver() {
        return label == null || label.mayTakeOver();
    }

    /** See {@link DataDirectory#removalFile}. */
    public DurableFile removalFile() {
        return new DurableFile(path, DataDirectory.REMOVAL_FILE_NAME);
    }

    /** Whether no earlier release can open the directory. */
    public boolean hasLatestFormat() {
        return label != null && label.format() == DirectoryLabel.LATEST_FORMAT;
    }

    /** The file that stores the node's state of the metadata log. */
    public DurableFile metadataLogFile() {
        return new DurableFile(path, DataDirectory.METADATA_FILE_NAME);
    }

    /** The file that records the process runs of this node and of other members. */
    public DurableFile runHistoryFile() {
        return DurableFile.withCopyDetection(path, DataDirectory.RUN_HISTORY_FILE_NAME);
    }

    /** The shards' subdirectories that are missing. Opening would recreate them without data. */
    public List<String> missingShards() {
        return IntStream.range(0, label == null ? 0 : label.shards().shards())
                .mapToObj(shard -> DataDirectory.SHARD_PREFIX + shard)
                .filter(name -> !Files.exists(path.resolve(name)))
                .toList();
    }

    /**
     * Opens the directory for a node. On success, the result takes over the lock.
     *
     * @param settings the storage settings; their shard count applies only to an unassigned
     *     directory
     * @throws DirectoryRejectedException if the directory belongs to another node or cluster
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
     * Creates a shard from the output of {@link DirectorySnapshot#writeShard}. No node can start on
     * the directory until {@link #writeLabel} is called.
     *
     * @param isSingleNodeRestore see {@link ShardCopy#restore}
     */
    public void restoreShard(int shard, InputStream rows, boolean isSingleNodeRestore)
            throws IOException {
        NativeCode.load(path);
        Path directory =
                OwnerOnly.createDirectory(path.resolve(DataDirectory.SHARD_PREFIX + shard));
        try (LmdbTables tables = LmdbTables.open(directory, StorageSettings.defaults(1))) {
            ShardCopy.restore(rows, tables::commit, isSingleNodeRestore);
        } catch (IOException | LmdbException e) {
            // A failure to enlarge the memory map arrives as a bare LmdbException; other LMDB
            // errors are wrapped.
            if ((e instanceof LmdbException ? e : e.getCause())
                    instanceof LmdbException lmdbError) {
                throw new IOException(StorageErrors.reason(lmdbError), e);
            }
            throw e;
        }
        DurableFile.syncDirectory(directory);
    }

    /**
     * Gives an assigned directory a new id, so that it may replace the directory that the cluster
     * has recorded for its member.
     */
    public void renewId() throws IOException {
        DirectoryLabel old = label();
        DirectoryLabel renewed =
                new DirectoryLabel(
                        old.cluster(),
                        old.node(),
                        old.shards(),
                        new SecureRandom().nextLong(),
                        old.format(),
                        old.release(),
                        true);
        renewed.write(path);
        label = renewed;
    }

    /** Assigns a restored directory to a node. */
    public void writeLabel(ClusterId cluster, NodeId node, int shards, int release)
            throws IOException {
        new DirectoryLabel(
                        cluster,
                        node,
                        new ShardMap(shards),
                        new SecureRandom().nextLong(),
                        DirectoryLabel.FORMAT_OF_FIRST_RELEASE,
                        release,
                        true)
                .write(path);
    }

    /** Releases the lock of a directory that was not opened. */
    @Override
    public void close() throws IOException {
        lockFile.close();
    }
}
