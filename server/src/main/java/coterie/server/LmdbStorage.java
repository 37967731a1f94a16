package coterie.server;

import coterie.config.FileProblem;
import coterie.config.NodeIdentity;
import coterie.config.Settings;
import coterie.ring.Partitioner;
import coterie.storage.Mailbox;
import coterie.storage.StorageEngine;
import coterie.storage.core.Durability;
import coterie.storage.core.StorageSettings;
import coterie.storage.lmdb.Compactor;
import coterie.storage.lmdb.DataDirectory;
import coterie.storage.lmdb.DirectoryRejectedException;
import coterie.storage.lmdb.DirectorySnapshot;
import coterie.storage.lmdb.DurableFile;
import coterie.storage.lmdb.LockedDirectory;
import java.io.IOException;
import java.io.UncheckedIOException;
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
     * Has nobody else use the node's directory.
     *
     * @throws StartException where another process has it, or it cannot be used
     */
    static LockedDirectory claim(NodeIdentity identity) throws StartException {
        try {
            return LockedDirectory.claim(identity.data());
        } catch (IOException e) {
            throw rejected(identity, e);
        }
    }

    /**
     * Opens a node's directory. If this returns, the directory is not the claim's any more.
     *
     * @throws StartException where it belongs elsewhere, or cannot be used
     */
    static LmdbStorage open(
            LockedDirectory claimed,
            Bootstrap beginning,
            NodeIdentity identity,
            Settings settings,
            HostContext host)
            throws StartException {
        Settings.Storage storage = settings.storage();
        StorageSettings told =
                StorageSettings.defaults(storage.shardsFor(host.cores()))
                        .withOverlayBytes(host.overlayBytes())
                        .withReserveBytes(storage.reserveBytes())
                        .withHintBytes(settings.hints().maxBytes())
                        .withDurability(
                                switch (storage.durability()) {
                                    case SYNC -> Durability.SYNC;
                                    case ASYNC -> Durability.ASYNC;
                                },
                                storage.syncInterval());
        try {
            DataDirectory directory = claimed.open(beginning.cluster(), identity.id(), told);
            return new LmdbStorage(directory, beginning.partitioner());
        } catch (IOException e) {
            throw rejected(identity, e);
        }
    }

    /** Lets a directory go that was not opened. */
    static void giveBack(LockedDirectory claimed) {
        try {
            claimed.close();
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }

    private static StartException rejected(NodeIdentity identity, IOException e) {
        return e instanceof DirectoryRejectedException
                ? new StartException(String.valueOf(e.getMessage()), e)
                : new StartException(
                        "data directory "
                                + identity.data()
                                + " cannot be used: "
                                + FileProblem.reason(e),
                        e);
    }

    @Override
    public int shards() {
        return directory.shardMap().shards();
    }

    @Override
    public DurableFile metadataLog() {
        return directory.metadataLog();
    }

    @Override
    public DurableFile lives() {
        return directory.lives();
    }

    @Override
    public long fileIdentity() throws StartException {
        try {
            return directory.fileIdentity();
        } catch (IOException e) {
            throw new StartException(
                    "data directory "
                            + directory.path()
                            + " cannot be used: "
                            + FileProblem.reason(e),
                    e);
        }
    }

    @Override
    public DurableFile address() {
        return directory.address();
    }

    @Override
    public StorageEngine open(int shard, Mailbox mailbox) {
        try {
            return directory.openShard(shard, partitioner, mailbox);
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }

    @Override
    public void release() {
        try {
            directory.close();
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }

    @Override
    public void abandon() {
        try {
            directory.abandon();
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }

    @Override
    public void raiseFormat(int format) throws IOException {
        directory.raiseFormat(format);
    }

    @Override
    public DurableFile collected() {
        return directory.collected();
    }

    @Override
    public DirectorySnapshot image() throws IOException {
        return directory.image();
    }

    @Override
    public SortedSet<String> buckets(boolean ofCells) throws IOException {
        return directory.buckets(ofCells);
    }

    @Override
    public Compactor compactor() {
        return directory.compactor();
    }

    @Override
    public int madeBy() {
        return directory.madeBy();
    }
}
