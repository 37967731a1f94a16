package coterie.server;

import coterie.cluster.metadata.DirectoryId;
import coterie.server.directory.StartException;
import coterie.server.migration.LegacyPurgeTimes;
import coterie.storage.Mailbox;
import coterie.storage.StorageEngine;
import coterie.storage.lmdb.Compactor;
import coterie.storage.lmdb.DirectorySnapshot;
import coterie.storage.lmdb.ShardRecovery;
import coterie.storage.lmdb.file.DurableFile;
import java.io.IOException;
import java.util.SortedSet;

/** A node's open data directory. */
interface Storage {

    /** The number of shards, which is fixed when the directory is created. */
    int shardCount();

    /** The file with this node's state of the metadata log. */
    DurableFile metadataLogFile();

    /** The file that records the process runs of this node and of other members. */
    DurableFile runHistoryFile();

    /** See {@link coterie.storage.lmdb.DataDirectory#fileIdentity}. */
    long fileIdentity() throws StartException;

    /** The file with the address that this node advertised at its last start. */
    DurableFile addressFile();

    /** See {@link coterie.storage.lmdb.DataDirectory#raiseFormat}. */
    void raiseFormat(int format) throws IOException;

    /** See {@link LegacyPurgeTimes}. */
    DurableFile legacyPurgeFile();

    /** The file that exists once a peer has reported this node's removal. */
    DurableFile removalFile();

    /** The file with the time of the last completed backup. */
    DurableFile lastBackupFile();

    /** Prepares a snapshot of all shards. */
    DirectorySnapshot prepareSnapshot();

    /** Lists the buckets that contain strong keys, or those that contain ordinary keys. */
    SortedSet<String> buckets(boolean strongKeys) throws IOException;

    Compactor compactor();

    /** The number of the release that created the directory, starting at 1. */
    int createdByRelease();

    DirectoryId directoryId();

    /** Opens a shard. Its engine calls back on the mailbox. */
    StorageEngine openShard(int shard, Mailbox mailbox) throws StartException;

    /** Recovers an opened shard if it stops. */
    ShardRecovery recovery(int shard);

    /** Unlocks the directory. All engines must be closed first. */
    void unlock();

    /**
     * Releases all resources as a killed process would: nothing is flushed, no clean shutdown is
     * recorded, and the engines run no more callbacks.
     */
    void abandon();
}
