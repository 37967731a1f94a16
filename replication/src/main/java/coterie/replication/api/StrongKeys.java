package coterie.replication.api;

import coterie.ring.Key;
import java.util.List;
import java.util.function.Consumer;

/**
 * The client operations on linearizable keys, which have one value each and never siblings. Their
 * key space is separate from that of {@link KeyValueStore}.
 *
 * <p>Thread-safe, in the same way as {@link KeyValueStore}.
 */
public interface StrongKeys {

    /** Reads or changes a key. */
    void execute(StrongRequest request, Consumer<StrongOutcome> listener);

    /** Changes several keys, all or none. */
    void transact(TransactionRequest request, Consumer<TransactionOutcome> listener);

    /** Reads 1 to {@value TransactionRequest#MAX_KEYS} different keys at one moment. */
    void snapshot(List<Key> keys, long timeoutNanos, Consumer<SnapshotOutcome> listener);

    /**
     * Lists the strong keys of a bucket that have a value. A key that changes meanwhile may be
     * missing, or be there too long.
     *
     * @param request of which the R is of no account
     */
    void listStrong(ListRequest request, Consumer<ListOutcome> listener);

    /** Reads a range of keys. Each key is read linearizably, but the page is not a snapshot. */
    void rangeStrong(RangeRequest request, Consumer<RangeOutcome> listener);

    /** What they wait for at this node. */
    StrongStatus strongStatus();
}
