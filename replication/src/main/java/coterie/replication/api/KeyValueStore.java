package coterie.replication.api;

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

    /** Reads what one member holds and nothing else. It repairs nothing. */
    void readReplica(Key key, NodeId member, long timeoutNanos, Consumer<ReadOutcome> listener);

    /** Lists the live keys of a bucket, each partition answered by one replica. */
    void list(ListRequest request, Consumer<ListOutcome> listener);

    /** Reads a range of keys from their primaries. */
    void range(RangeRequest request, Consumer<RangeOutcome> listener);
}
