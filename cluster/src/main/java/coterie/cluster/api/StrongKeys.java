package coterie.cluster.api;

import coterie.cluster.status.StrongStatus;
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

    /** Changes several keys atomically. */
    void transact(TransactionRequest request, Consumer<TransactionOutcome> listener);

    /** Reads 1 to {@value TransactionRequest#MAX_KEYS} distinct keys at a single instant. */
    void snapshot(List<Key> keys, long timeoutNanos, Consumer<SnapshotOutcome> listener);

    /**
     * Lists the strong keys of a bucket that have a value. A key that changes during the listing
     * may be missing, or still be listed after its deletion.
     *
     * @param request the listing, whose R is ignored
     */
    void listStrong(ListRequest request, Consumer<ListOutcome> listener);

    /** Reads a range of keys. Each key is read linearizably, but the page is not a snapshot. */
    void rangeStrong(RangeRequest request, Consumer<RangeOutcome> listener);

    /** This node's pending work for strong keys. */
    StrongStatus strongStatus();
}
