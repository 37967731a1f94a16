package coterie.cluster.api;

import coterie.ring.Key;
import coterie.ring.NodeId;
import java.util.function.Consumer;

/**
 * The client operations on ordinary keys, which any node serves.
 *
 * <p>Thread-safe. Each call is posted to the mailbox of the shard that owns the key. Its listener
 * is called there exactly once, unless the process dies.
 */
public interface KeyValueStore {

    /** Reads a key. */
    void get(GetRequest request, Consumer<ReadOutcome> listener);

    /** Writes or deletes a key. */
    void put(PutRequest request, Consumer<WriteOutcome> listener);

    /** Reads a key, and replaces all its values in one commit unless they are already right. */
    void importKey(ImportRequest request, Consumer<ImportOutcome> listener);

    /**
     * Reads a key from as many primaries as respond. The request's R is the minimum, by default one
     * that overlaps the bucket's w. The result is partial without that overlap.
     */
    void exportKey(GetRequest request, Consumer<ReadOutcome> listener);

    /** Reads only the record that one member stores, without read repair. */
    void readReplica(Key key, NodeId member, long timeoutNanos, Consumer<ReadOutcome> listener);

    /**
     * Lists the live keys of a bucket. Unless the request sets R, one replica serves each
     * partition.
     */
    void list(ListRequest request, Consumer<ListOutcome> listener);

    /** Reads a range of keys from their primaries. */
    void range(RangeRequest request, Consumer<RangeOutcome> listener);

    /**
     * Tries to give up what a bucket has in lost ranges, because all its keys are being deleted.
     */
    void dropLostRanges(String bucket, long timeoutNanos, Runnable onDone);
}
