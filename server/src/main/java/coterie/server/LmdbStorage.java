package coterie.server;

import coterie.cluster.metadata.DirectoryId;
import coterie.config.FileProblem;
import coterie.config.NodeIdentity;
import coterie.config.Settings;
import coterie.features.strong.replica.RegisterDigests;
import coterie.ring.Partitioner;
import coterie.server.directory.StartException;
import coterie.storage.Mailbox;
import coterie.storage.StorageEngine;
import coterie.storage.core.runtime.Durability;
import coterie.storage.core.runtime.StorageSettings;
import coterie.storage.lmdb.Compactor;
import coterie.storage.lmdb.DataDirectory;
import coterie.storage.lmdb.DirectoryRejectedException;
import coterie.storage.lmdb.DirectorySnapshot;
import coterie.storage.lmdb.LockedDirectory;
import coterie.storage.lmdb.ShardRecovery;
import coterie.storage.lmdb.file.DurableFile;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Path;
import java.util.SortedSet;

/** A node's {@code Storage}, backed by a data directory of LMDB environments. */
final class LmdbStorage implements Storage {

    private final DataDirectory directory;
    private final Partitioner partitioner;

    private LmdbStorage(DataDirectory directory, Partitioner partitioner) {
        this.directory = directory;
        this.partitioner = partitioner;
    }

    /**
     * Locks the node's data directory.
     *
     * @throws StartException if another process holds the lock, or the directory is unusable
     */
    static LockedDirectory lock(NodeIdentity identity) throws StartException {
        try {
            return LockedDirectory.acquire(identity.dataDirectory());
        } catch (IOException e) {
            throw startFailure(identity, e);
        }
    }

    /**
     * Opens the data directory. On success, the returned storage owns the lock.
     *
     * @throws StartException if the directory belongs to another node or cluster, or is unusable
     */
    static LmdbStorage open(
            LockedDirectory locked,
            Bootstrap bootstrap,
            NodeIdentity identity,
            Settings settings,
            HostContext host)
            throws StartException {
        Settings.Storage storage = settings.storage();
        StorageSettings storageSettings =
                StorageSettings.defaults(storage.shardsFor(host.cores()))
                        .withMemtableBytes(host.memtableBytes())
                        .withReserveBytes(storage.reserveBytes())
                        .withMaxHintBytes(settings.hints().maxBytes())
                        .withRegisterDigester(RegisterDigests.DIGESTER)
                        .withDurability(
                                switch (storage.durability()) {
                                    case SYNC -> Durability.SYNC;
                                    case ASYNC -> Durability.ASYNC;
                                },
                                storage.syncInterval());
        try {
            DataDirectory directory =
                    locked.open(bootstrap.clusterId(), identity.id(), storageSettings);
            return new LmdbStorage(directory, bootstrap.partitioner());
        } catch (IOException e) {
            throw startFailure(identity, e);
        }
    }

    /** Releases the lock of a directory that was not opened. */
    static void unlock(LockedDirectory locked) {
        try {
            locked.close();
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }

    static StartException startFailure(NodeIdentity identity, IOException e) {
        return startFailure(identity.dataDirectory(), e);
    }

    private static StartException startFailure(Path path, IOException e) {
        return e instanceof DirectoryRejectedException
                ? new StartException(String.valueOf(e.getMessage()), e)
                : new StartException(
                        "data directory " + path + " cannot be used: " + FileProblem.reason(e), e);
    }

    @Override
    public int shardCount() {
        return directory.shardMap().shards();
    }

    @Override
    public DurableFile metadataLogFile() {
        return directory.metadataLogFile();
    }

    @Override
    public DurableFile runHistoryFile() {
        return directory.runHistoryFile();
    }

    @Override
    public long fileIdentity() throws StartException {
        try {
            return directory.fileIdentity();
        } catch (IOException e) {
            throw startFailure(directory.path(), e);
        }
    }

    @Override
    public DurableFile addressFile() {
        return directory.addressFile();
    }

    @Override
    public StorageEngine openShard(int shard, Mailbox mailbox) throws StartException {
        try {
            return directory.openShard(shard, partitioner, mailbox);
        } catch (IOException e) {
            throw startFailure(directory.path(), e);
        }
    }

    @Override
    public ShardRecovery recovery(int shard) {
        return directory.recovery(shard);
    }

    @Override
    public void unlock() {
        try {
            directory.close();
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }

    @Override
    public void abandon() {
        try {
            directory.simulateCrash();
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }

    @Override
    public void raiseFormat(int format) throws IOException {
        directory.raiseFormat(format);
    }

    @Override
    public DurableFile lastBackupFile() {
        return directory.lastBackupFile();
    }

    @Override
    public DurableFile legacyPurgeFile() {
        return directory.lastPurgeFile();
    }

    @Override
    public DurableFile removalFile() {
        return directory.removalFile();
    }

    @Override
    public DirectorySnapshot prepareSnapshot() {
        return directory.prepareSnapshot();
    }

    @Override
    public SortedSet<String> buckets(boolean strongKeys) throws IOException {
        return directory.buckets(strongKeys);
    }

    @Override
    public Compactor compactor() {
        return directory.compactor();
    }

    @Override
    public DirectoryId directoryId() {
        return new DirectoryId(directory.directoryId(), directory.mayTakeOver());
    }

    @Override
    public int createdByRelease() {
        return directory.createdByRelease();
    }
}
