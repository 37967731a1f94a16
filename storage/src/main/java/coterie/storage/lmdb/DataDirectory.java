package coterie.storage.lmdb;

import coterie.ring.ClusterId;
import coterie.ring.NodeId;
import coterie.ring.PartitionId;
import coterie.ring.Partitioner;
import coterie.storage.Mailbox;
import coterie.storage.ShardMap;
import coterie.storage.core.Engine;
import coterie.storage.core.Salvage;
import coterie.storage.core.runtime.StorageSettings;
import coterie.storage.core.tables.CorruptShardException;
import coterie.storage.lmdb.file.DirectorySpace;
import coterie.storage.lmdb.file.DurableFile;
import coterie.storage.lmdb.file.MarkFile;
import coterie.storage.lmdb.file.OwnerOnly;
import coterie.storage.lmdb.file.StorageErrors;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.channels.FileChannel;
import java.nio.file.AccessDeniedException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.security.SecureRandom;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.SortedSet;
import java.util.TreeSet;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.Semaphore;
import java.util.function.ToLongFunction;
import java.util.random.RandomGenerator;

/**
 * The data directory of a node. It contains a label file that identifies its owner, a lock file,
 * and one subdirectory per shard: {@code shard-0}, {@code shard-1} and so on.
 *
 * <p>Not thread-safe.
 */
public final class DataDirectory implements AutoCloseable {

    /** Begins the name of a directory that keeps the old file of a salvaged shard. */
    public static final String CORRUPT_SHARD_PREFIX = "corrupt-shard-";

    private static final System.Logger LOG = System.getLogger(DataDirectory.class.getName());
    static final String PLACEHOLDER_PREFIX = "placeholder-";

    static final String SHARD_PREFIX = "shard-";
    public static final String METADATA_FILE_NAME = "coterie.agreement";
    static final String RUN_HISTORY_FILE_NAME = "coterie.lives";
    static final String ADDRESS_FILE_NAME = "coterie.address";
    static final String REMOVAL_FILE_NAME = "coterie.removed";

    /**
     * The active memtables of all shards may use the heap divided by this number. The memtables
     * that are being flushed can use the same amount again.
     */
    private static final int HEAP_DIVISOR = 8;

    private static final long MIN_MEMTABLE_BYTES = 1 << 20;

    private final Path path;
    private volatile DirectoryLabel label;
    private final StorageSettings settings;
    private final RandomGenerator random;
    private final FileChannel lockFile;
    private final Semaphore writerPermits;
    private final List<LmdbShard> shards = new CopyOnWriteArrayList<>();
    private final Compactor compactor = new Compactor(shards);

    /** The recovery of each open shard, by index. */
    private final Map<Integer, ShardRecovery> recoveries = new ConcurrentHashMap<>();

    DataDirectory(
            Path path,
            DirectoryLabel label,
            StorageSettings settings,
            RandomGenerator random,
            FileChannel lockFile) {
        this.path = path;
        this.label = label;
        this.settings = settings;
        this.random = random;
        this.lockFile = lockFile;
        // With about as many shards as cores, only half of the writers run at once, because the
        // event loops need the other cores.
        int cores = Runtime.getRuntime().availableProcessors();
        this.writerPermits = new Semaphore(Math.max(cores, label.shards().shards() + 1) / 2, true);
    }

    /**
     * Opens a node's directory, and initializes it if it is missing or empty.
     *
     * @param settings the storage settings; their shard count applies only to a new directory
     * @throws DirectoryRejectedException if the directory is in use, corrupt, of a newer format, or
     *     belongs to another node or cluster
     * @throws IOException if the directory cannot be read or written
     */
    public static DataDirectory open(
            Path path, ClusterId cluster, NodeId node, StorageSettings settings)
            throws IOException {
        return open(path, cluster, node, settings, new SecureRandom());
    }

    static DataDirectory open(
            Path path,
            ClusterId cluster,
            NodeId node,
            StorageSettings settings,
            RandomGenerator random)
            throws IOException {
        LockedDirectory lockedDirectory = LockedDirectory.acquire(path);
        try {
            return lockedDirectory.open(cluster, node, settings, random);
        } catch (IOException | RuntimeException e) {
            lockedDirectory.close();
            throw e;
        }
    }

    /** The assignment of partitions to shards, fixed when the directory was created. */
    public ShardMap shardMap() {
        return label.shards();
    }

    /**
     * Raises the directory's format version, so that releases that do not support it reject the
     * directory. The version is never lowered.
     */
    public void raiseFormat(int format) throws IOException {
        if (format > DirectoryLabel.LATEST_FORMAT) {
            throw new IllegalArgumentException("directory format " + format + " is unknown");
        }
        label = label.raiseFormat(path, format);
        shards.forEach(shard -> enableFormat(shard.engine()));
    }

    private void enableFormat(Engine engine) {
        if (label.format() >= DirectoryLabel.FORMAT_WITH_CHECKSUMS) {
            engine.enableChecksums();
        }
    }

    /** The random id that was assigned when the directory was created. */
    public long directoryId() {
        return label.directoryId();
    }

    /**
     * Whether the directory may replace an earlier directory of the same member. That is true if
     * release 0.7.0 or later has created, restored or readmitted it.
     */
    public boolean mayTakeOver() {
        return label.mayTakeOver();
    }

    /**
     * A number, never 0, that survives renaming the directory but not copying it file by file. It
     * is derived from the inode and creation time of the lock file, which is never written. Copying
     * files over the directory does not change the number, so {@link #runHistoryFile} stores its
     * own identity too.
     */
    public long fileIdentity() throws IOException {
        return DurableFile.identityOf(path.resolve(LockedDirectory.LOCK_NAME));
    }

    /** The file that stores this node's state of the metadata log. */
    public DurableFile metadataLogFile() {
        return new DurableFile(path, METADATA_FILE_NAME);
    }

    /**
     * The file that records the process runs of this node and of other members, to detect a
     * rolled-back directory.
     */
    public DurableFile runHistoryFile() {
        return DurableFile.withCopyDetection(path, RUN_HISTORY_FILE_NAME);
    }

    /** The file that stores this node's address at its last start. */
    public DurableFile addressFile() {
        return new DurableFile(path, ADDRESS_FILE_NAME);
    }

    /** The file that stores when this node last purged a tombstone. */
    public DurableFile lastPurgeFile() {
        return new DurableFile(path, "coterie.collected");
    }

    /** The file that exists once a peer has reported this node's removal. */
    public DurableFile removalFile() {
        return new DurableFile(path, REMOVAL_FILE_NAME);
    }

    /** The file with the time of the last completed backup. */
    public DurableFile lastBackupFile() {
        return new DurableFile(path, "coterie.last-backup");
    }

    /**
     * Prepares a snapshot of the open shards. Callable from any thread, but only one snapshot may
     * be open at a time.
     */
    public DirectorySnapshot prepareSnapshot() {
        return DirectorySnapshot.prepare(path, List.copyOf(shards));
    }

    /**
     * The buckets that have ordinary keys in the open shards or, if {@code strongKeys} is set,
     * listable strong keys. Callable from any thread.
     */
    public SortedSet<String> buckets(boolean strongKeys) throws IOException {
        SortedSet<String> buckets = new TreeSet<>();
        for (LmdbShard shard : List.copyOf(shards)) {
            shard.requireIntact();
            buckets.addAll(shard.engine().buckets(strongKeys));
        }
        return buckets;
    }

    public Compactor compactor() {
        return compactor;
    }

    /** The number of the release that created the directory, starting at 1. */
    public int createdByRelease() {
        return label.release();
    }

    public Path path() {
        return path;
    }

    /**
     * Opens a shard, and starts its threads. A shard is opened once, and closed through its engine.
     * If it is corrupt, needs a long check or meets an I/O error, the engine is an empty
     * placeholder that has stopped. The node can then run during the {@link #recovery}.
     *
     * @param shard the zero-based shard index
     * @param partitioner the cluster's partitioner
     * @param mailbox runs all of the shard's callbacks
     * @throws DirectoryRejectedException if the shard's files are of different versions
     */
    public Engine openShard(int shard, Partitioner partitioner, Mailbox mailbox)
            throws IOException {
        if (shard < 0 || shard >= label.shards().shards()) {
            throw new IllegalArgumentException(
                    "shard "
                            + shard
                            + " is out of range; the shard count is "
                            + label.shards().shards());
        }
        Path directory = path.resolve(SHARD_PREFIX + shard);
        Path placeholder = path.resolve(PLACEHOLDER_PREFIX + shard);
        NativeCode.deleteRecursively(placeholder);
        ShardRecovery recovery =
                new ShardRecovery(
                        directory,
                        () -> openShard(directory, partitioner, Runnable::run, perShardSettings()),
                        (expiry, skipsBadSectors, keepsOutdatedRows) ->
                                salvage(
                                        shard,
                                        partitioner,
                                        expiry,
                                        skipsBadSectors,
                                        keepsOutdatedRows));
        LmdbShard opened;
        try {
            if (label.format() < DirectoryLabel.FORMAT_WITH_CHECKSUMS) {
                StartupCheck.rejectLeftoverMark(directory);
            }
            recovery.deferLongCheck();
            opened = openShard(directory, partitioner, mailbox, perShardSettings());
            enableFormat(opened.engine());
        } catch (DirectoryRejectedException e) {
            throw e;
        } catch (AccessDeniedException e) {
            throw new IOException(StorageErrors.explain(e), e);
        } catch (CorruptShardException | IOException | UncheckedIOException e) {
            opened = openPlaceholder(directory, placeholder, partitioner, mailbox, e);
        }
        shards.add(opened);
        recovery.watch(opened);
        recoveries.put(shard, recovery);
        DurableFile.syncDirectory(path);
        return opened.engine();
    }

    private LmdbShard openPlaceholder(
            Path directory, Path parent, Partitioner partitioner, Mailbox mailbox, Exception cause)
            throws IOException {
        try {
            if (Files.getFileStore(path).getUsableSpace() < settings.reserveBytes()) {
                Files.deleteIfExists(directory.resolve(DirectorySpace.FILE_NAME));
            }
            LmdbShard placeholder =
                    openShard(
                            parent.resolve(directory.getFileName()),
                            partitioner,
                            mailbox,
                            perShardSettings().withReserveBytes(0));
            placeholder.close();
            placeholder.engine().standIn(cause, new MarkFile(directory).lastSyncedOrZero());
            return placeholder;
        } catch (IOException | UncheckedIOException e) {
            e.addSuppressed(cause);
            throw new IOException(StorageErrors.explain(e), e);
        }
    }

    /** Recovers a shard that was opened, if it stops. Callable from any thread. */
    public ShardRecovery recovery(int shard) {
        return Objects.requireNonNull(recoveries.get(shard));
    }

    private LmdbShard openShard(
            Path directory, Partitioner partitioner, Mailbox mailbox, StorageSettings shardSettings)
            throws IOException {
        Files.createDirectories(directory, OwnerOnly.DIRECTORY);
        return LmdbShard.open(
                directory,
                new DirectorySpace(directory, shardSettings.reserveBytes()),
                partitioner,
                mailbox,
                shardSettings,
                writerPermits,
                System::currentTimeMillis,
                random);
    }

    /**
     * Salvages a corrupt shard whose files are not open, and keeps its old data file in a new
     * directory {@code corrupt-shard-K-N}. Blocks; an interrupt or a failure leaves the old file or
     * the complete new one.
     */
    Salvage.Result salvage(
            int shard,
            Partitioner partitioner,
            ToLongFunction<byte[]> registerExpiry,
            boolean skipsBadSectors,
            boolean keepsOutdatedRows)
            throws IOException {
        int copy = 1;
        while (Files.exists(path.resolve(CORRUPT_SHARD_PREFIX + shard + "-" + copy))) {
            copy++;
        }
        List<PartitionId> partitions =
                partitioner.all().stream()
                        .filter(partition -> shardMap().shardOf(partition) == shard)
                        .toList();
        Path keptIn = path.resolve(CORRUPT_SHARD_PREFIX + shard + "-" + copy);
        Salvage.Result result =
                FileSalvage.run(
                        path.resolve(SHARD_PREFIX + shard),
                        keptIn,
                        new Salvage.Shard(
                                partitioner,
                                partitions,
                                perShardSettings(),
                                label.format() >= DirectoryLabel.FORMAT_WITH_CHECKSUMS,
                                registerExpiry,
                                System.currentTimeMillis(),
                                random,
                                keepsOutdatedRows),
                        skipsBadSectors);
        LOG.log(
                System.Logger.Level.WARNING,
                ("shard %s is salvaged: %s rows are intact and %s corrupt; partitions that lack"
                                + " other records: %s, or votes: %s. Its old file is in %s")
                        .formatted(
                                shard,
                                result.rows(),
                                result.corruptRows(),
                                result.lostRecords(),
                                result.lostVotes(),
                                keptIn));
        if (result.mayBeOutdated() && !keepsOutdatedRows) {
            LOG.log(
                    System.Logger.Level.WARNING,
                    "no row of the old file of shard "
                            + shard
                            + " was used: it is older than the file 'synced' or cannot be dated, so it"
                            + " may hold deleted keys. To export its rows, see"
                            + " docs/failures.md#an-outdated-data-file");
        }
        return result;
    }

    private StorageSettings perShardSettings() {
        int shards = label.shards().shards();
        long heapBytes = Runtime.getRuntime().maxMemory();
        StorageSettings.QueueBounds queue = settings.queue();
        return settings.withMaxHintBytes(settings.maxHintBytes() / shards)
                .withQueue(queue.updates(), shareOfHeap(heapBytes, shards, queue.bytes()))
                .withMemtableBytes(shareOfHeap(heapBytes, shards, settings.memtableBytes()));
    }

    /** One shard's share of the heap, capped at {@code maxBytes}. */
    static long shareOfHeap(long heapBytes, int shards, long maxBytes) {
        long minBytes = Math.min(MIN_MEMTABLE_BYTES, maxBytes);
        return Math.clamp(heapBytes / HEAP_DIVISOR / shards, minBytes, maxBytes);
    }

    /**
     * Simulates a killed process, for tests and demos: releases the directory without flushing or
     * recording a clean shutdown.
     */
    public void simulateCrash() throws IOException {
        shards.forEach(LmdbShard::simulateCrash);
        lockFile.close();
    }

    /** Releases the lock. The shards must first be closed through their engines. */
    @Override
    public void close() throws IOException {
        lockFile.close();
    }
}
