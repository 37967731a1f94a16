package coterie.storage;

import coterie.ring.Key;
import coterie.ring.PartitionId;
import coterie.storage.merkle.Rehash;
import coterie.storage.merkle.TreeQuery;
import coterie.storage.merkle.TreeView;
import java.util.List;
import java.util.SortedMap;
import java.util.SortedSet;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/**
 * The storage interface of one shard. It stores records by key, and applies updates one transaction
 * at a time, in arrival order.
 *
 * <p>The engine is called on the shard's {@link Mailbox}, and invokes every consumer and listener
 * there. A read may also complete before {@link #read} returns.
 *
 * <p>Scans and Merkle tree queries always complete. They return null if too many are queued or the
 * shard has stopped, and the caller may retry later.
 */
public interface StorageEngine {

    /**
     * The present incarnation. After a crash the shard takes a new one, so that a dot which was
     * shown and then lost is never issued again, whether or not its incarnation was durable.
     */
    long incarnation();

    /**
     * The number of the last durable commit. It grows across restarts and crashes, and falls only
     * if the shard's files are lost or restored from a copy. From any thread.
     */
    long lastCommitNumber();

    /** The {@link #lastCommitNumber} that was found on disk when the shard was opened. */
    long recoveredCommitNumber();

    /**
     * Lets the shard go on under the incarnation with which it was shut down: nobody remembers a
     * later life of it. Otherwise it takes a new one before it coordinates its first write, since
     * the directory may have been put back from a copy, and would issue old dots again. After that
     * write, or where there is no such incarnation, it changes nothing.
     */
    void keepIncarnation();

    /**
     * Reads what is held under the key: every update that has completed, and none that a crash
     * could take back. (With durability {@code async}, what was acknowledged and not yet synced
     * shows, too.) A read of a write that is then forgotten would let a later read go back in time.
     */
    void read(Key key, Consumer<RecordLookup> listener);

    /**
     * Reads as {@link #read} does, and brings it together with every hint kept here under the key,
     * whatever its target: what a stand-in knows. It costs more than a read only where the shard
     * keeps hints. Where a hint is damaged, or contradicts the record, the result is unverified.
     */
    void readWithHints(Key key, Consumer<RecordLookup> listener);

    /** Queues an update of this node's own record of the key. */
    default void update(Key key, Update update, UpdateListener listener) {
        update(new Slot.LocalReplica(key), update, listener);
    }

    /** Queues an update of one slot. */
    default void update(Slot slot, Update update, UpdateListener listener) {
        update(List.of(new CommitStep(slot, update, listener)));
    }

    /**
     * Queues a commit: updates of slots that all differ, which are made together or not at all. It
     * is acknowledged after the sync of the transaction that holds it (group commit, so that one
     * sync serves all that waited while the last one ran).
     */
    void update(List<CommitStep> steps);

    /**
     * Rejects the newest queued commit of the key that is no longer wanted, without waiting for the
     * writer. Does nothing if the writer has already taken it.
     */
    void dropAbandonedUpdate(Key key);

    /** Reads the next page of a table. */
    <P> void scan(TableScan<P> scan, Consumer<@Nullable P> listener);

    /** False only if the expiry index is empty, so that it need not be scanned. */
    boolean mayHaveExpiringValues();

    /** Queues a step. Its result is whether no further step is needed. */
    void buildChangeIndex(ChangeIndexStep step, RegisterUpdateListener<Boolean> listener);

    /** The buckets that have had a change index since the shard was opened. */
    SortedSet<String> indexedBuckets();

    /** Sets the only listener for changes, or removes it. */
    void setChangeListener(@Nullable ChangeListener listener);

    /**
     * The durable hints of each target that has any, sorted by target; kept in memory. From any
     * thread.
     */
    List<HintBacklog> hintBacklogs();

    /**
     * What is owed, as far as it is durable: sorted, each with the number of the shard's commit
     * that noted it last; kept in memory. From any thread.
     */
    SortedMap<PendingRepair, Long> pendingRepairs();

    /**
     * Notes or settles what is owed, past all bounds of the queue.
     *
     * @param onDurable called once it is durable, whether or not it changed anything; never if the
     *     commit failed, after which it is to be asked again
     */
    void updatePendingRepairs(PendingRepairChange change, Runnable onDurable);

    /**
     * Queues an update of the cells of a partition. Whatever the engine's durability, nobody hears
     * of it, nor reads what it changed, before that is synced.
     */
    <A> void updateRegisters(
            PartitionId partition, RegisterRowUpdate<A> update, RegisterUpdateListener<A> listener);

    /**
     * Reads the cell under a key and that of the key's partition, of one moment and as far as they
     * are synced.
     */
    void readRegister(Key key, RegisterReadListener listener);

    /**
     * Whether the shard may have forgotten all that it ever held: it was made by this start of the
     * process, or its metadata were damaged, and no {@link PendingRepairChange.AcknowledgeDataLoss}
     * has become durable since.
     */
    boolean mayHaveLostData();

    /**
     * A node of a partition's Merkle trees as the last commit left it, never what is not yet
     * committed. Hints are in no tree.
     *
     * <p>The trees of a shard that started without a usable checkpoint, and of a partition where a
     * record was found damaged, are not trusted until {@link #rehash} has gone through whatever is
     * in doubt.
     *
     * @throws IllegalArgumentException if there is no such node
     */
    void readTreeNode(TreeQuery query, Consumer<@Nullable TreeView> listener);

    /**
     * Makes one bounded step of computing leaves again from what is stored, between two commits.
     * Updates that come between two steps are counted as ever.
     *
     * @throws IllegalArgumentException if there is no such partition or leaf
     */
    void rehash(Rehash rehash, Consumer<Rehash.@Nullable StepResult> listener);

    /** Counts and sizes as they are now; cheap enough to ask every second. */
    StorageStatistics statistics();

    /**
     * Takes no more updates, completes those queued, marks the directory as cleanly shut down and
     * closes. The listener is called once all of that is durable.
     */
    void close(Runnable onClosed);
}
