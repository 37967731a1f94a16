package coterie.server;

import coterie.storage.Mailbox;
import coterie.storage.StorageEngine;
import coterie.storage.lmdb.Compactor;
import coterie.storage.lmdb.DirectorySnapshot;
import coterie.storage.lmdb.DurableFile;
import java.io.IOException;
import java.util.SortedSet;

/** A node's open data directory. */
interface Storage {

    /** How many shards it has, fixed when it was made. */
    int shardCount();

    /** The file for this node's part in the cluster's agreement. */
    DurableFile metadataLogFile();

    /** The file for what this node remembers of its own lives and of other members'. */
    DurableFile runHistoryFile();

    /** See {@link coterie.storage.lmdb.DataDirectory#fileIdentity}. */
    long fileIdentity() throws StartException;

    /** The file for where this node was found at its last start. */
    DurableFile addressFile();

    /** See {@link coterie.storage.lmdb.DataDirectory#raiseFormat}. */
    void raiseFormat(int format) throws IOException;

    /** The file for when this node last forgot a deletion. */
    DurableFile purgeWatermarkFile();

    /** All shards as they are now. */
    DirectorySnapshot snapshot() throws IOException;

    /** The buckets that have records, or listed cells. */
    SortedSet<String> buckets(boolean strongKeys) throws IOException;

    Compactor compactor();

    /** The release that made it, from 1. */
    int createdByRelease();

    /** Opens a shard. Its engine calls back on the mailbox. */
    StorageEngine openShard(int shard, Mailbox mailbox);

    /** Lets the directory go, once each engine has been closed. */
    void unlock();

    /**
     * Lets everything go as a killed process would: nothing is flushed or marked, and no engine
     * calls back any more.
     */
    void abandon();
}
