package coterie.storage.lmdb;

import coterie.ring.ClusterId;
import coterie.ring.NodeId;
import coterie.ring.Partitioner;
import coterie.storage.Mailbox;
import coterie.storage.ShardMap;
import coterie.storage.core.Engine;
import coterie.storage.core.StorageSettings;
import java.io.IOException;
import java.nio.channels.FileChannel;
import java.nio.file.Path;
import java.security.SecureRandom;
import java.util.List;
import java.util.SortedSet;
import java.util.TreeSet;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.Semaphore;
import java.util.random.RandomGenerator;

/**
 * The data directory of a node. It contains a label that identifies its owner, a lock file, and one
 * subdirectory per shard: {@code shard-0}, {@code shard-1} and so on.
 *
 * <p>Not thread-safe.
 */
public final class DataDirectory implements AutoCloseable {

    static final String SHARD_PREFIX = "shard-";
    static final String METADATA_FILE_NAME = "coterie.agreement";
    static final String RUN_HISTORY_FILE_NAME = "coterie.lives";
    static final String ADDRESS_FILE_NAME = "coterie.address";

    /**
     * The part of the memory in which records of all shards may gather before they go into LMDB:
     * the half of what they take at most.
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
        // A shard is made for each core, and its event loop wants as much of it as its writer.
        this.writerPermits = new Semaphore((label.shards().shards() + 1) / 2, true);
    }

    /**
     * Opens a node's directory, and makes it if there is none or an empty one.
     *
     * @param settings whose number of shards is heard only if the directory is made now
     * @throws DirectoryRejectedException if it is in use, damaged, of a newer format, or not of
     *     this node and cluster
     * @throws IOException if it cannot be read or written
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

    /** Which of its shards has a partition, as it was fixed when the directory was made. */
    public ShardMap shardMap() {
        return label.shards();
    }

    /** Makes releases that do not know the format reject the directory. The format never falls. */
    public void raiseFormat(int format) throws IOException {
        if (format > DirectoryLabel.LATEST_FORMAT) {
            throw new IllegalArgumentException("directory format " + format + " is unknown");
        }
        label = label.raiseFormat(path, format);
        if (format >= DirectoryLabel.FORMAT_WITH_DELTAS) {
            shards.forEach(shard -> shard.engine().enableDeltaLogging());
        }
    }

    /** The random id of this very directory. */
    public long directoryId() {
        return label.directoryId();
    }

    /**
     * A number, never 0, that survives renaming the directory but not copying it file by file. It
     * is derived from the inode and creation time of the lock file, which is never written. A copy
     * over the directory keeps it, so {@link #runHistoryFile} has an identity too.
     */
    public long fileIdentity() throws IOException {
        return DurableFile.identityOf(path.resolve(LockedDirectory.LOCK_NAME));
    }

    /** The file for what this node knows of the cluster's agreement. */
    public DurableFile metadataLogFile() {
        return new DurableFile(path, METADATA_FILE_NAME);
    }

    /** The file for what this node remembers of its own lives and of other members'. */
    public DurableFile runHistoryFile() {
        return DurableFile.withCopyDetection(path, RUN_HISTORY_FILE_NAME);
    }

    /** The file for where this node was found at its last start. */
    public DurableFile addressFile() {
        return new DurableFile(path, ADDRESS_FILE_NAME);
    }

    /** The file for when this node last forgot a deletion. */
    public DurableFile lastPurgeFile() {
        return new DurableFile(path, "coterie.collected");
    }

    /** Its open shards as they are now. From any thread, one image at a time. */
    public DirectorySnapshot snapshot() throws IOException {
        return DirectorySnapshot.of(path, List.copyOf(shards));
    }

    /** The buckets of which its open shards have records, or listed cells. From any thread. */
    public SortedSet<String> buckets(boolean strongKeys) throws IOException {
        SortedSet<String> buckets = new TreeSet<>();
        for (LmdbShard shard : List.copyOf(shards)) {
            buckets.addAll(shard.engine().buckets(strongKeys));
        }
        return buckets;
    }

    public Compactor compactor() {
        return compactor;
    }

    /** The release that made it, from 1. */
    public int createdByRelease() {
        return label.release();
    }

    /** The directory. */
    public Path path() {
        return path;
    }

    /**
     * Opens a shard, and starts its threads. A shard is opened once, and closed through its engine.
     *
     * @param shard from 0 to the number of shards less 1
     * @param partitioner of the cluster
     * @param mailbox where all of the shard's answers go
     * @throws DirectoryRejectedException if the shard's files are damaged
     */
    public Engine openShard(int shard, Partitioner partitioner, Mailbox mailbox)
            throws IOException {
        if (shard < 0 || shard >= label.shards().shards()) {
            throw new IllegalArgumentException("shard " + shard + " of " + label.shards().shards());
        }
        LmdbShard lmdbShard =
                LmdbShard.open(
                        path.resolve(SHARD_PREFIX + shard),
                        partitioner,
                        mailbox,
                        perShardSettings(),
                        writerPermits,
                        System::currentTimeMillis,
                        random);
        DurableFile.syncDirectory(path);
        shards.add(lmdbShard);
        if (label.format() >= DirectoryLabel.FORMAT_WITH_DELTAS) {
            lmdbShard.engine().enableDeltaLogging();
        }
        return lmdbShard.engine();
    }

    private StorageSettings perShardSettings() {
        int shards = label.shards().shards();
        long heapBytes = Runtime.getRuntime().maxMemory();
        StorageSettings.QueueBounds queue = settings.queue();
        return settings.withMaxHintBytes(settings.maxHintBytes() / shards)
                .withQueue(queue.updates(), shareOfHeap(heapBytes, shards, queue.bytes()))
                .withMemtableBytes(shareOfHeap(heapBytes, shards, settings.memtableBytes()));
    }

    /** A shard's part of the memory, and no more than so much. */
    static long shareOfHeap(long heapBytes, int shards, long maxBytes) {
        long minBytes = Math.min(MIN_MEMTABLE_BYTES, maxBytes);
        return Math.clamp(heapBytes / HEAP_DIVISOR / shards, minBytes, maxBytes);
    }

    /** The incarnations of the shards that are open, in the order of their opening. */
    public List<Long> incarnations() {
        return shards.stream().map(shard -> shard.engine().incarnation()).toList();
    }

    /**
     * Lets the directory go as a killed process would, for tests and for whoever shows what a crash
     * does: nothing is flushed or marked. The next start finds a directory that was not shut down
     * in order.
     */
    public void simulateCrash() throws IOException {
        shards.forEach(LmdbShard::simulateCrash);
        lockFile.close();
    }

    /** Gives the lock back. The shards are to be closed before, through their engines. */
    @Override
    public void close() throws IOException {
        lockFile.close();
    }
}
