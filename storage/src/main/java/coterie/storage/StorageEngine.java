package coterie.storage;

import coterie.ring.Key;
import coterie.ring.PartitionId;
import coterie.storage.memory.Quota;
import coterie.storage.merkle.Rehash;
import coterie.storage.merkle.SegmentQuery;
import coterie.storage.merkle.TreeQuery;
import coterie.storage.merkle.TreeView;
import coterie.storage.row.PendingRepair;
import coterie.storage.row.RecordLookup;
import coterie.storage.scan.ShardTable;
import coterie.storage.scan.TableScan;
import coterie.storage.update.CommitStep;
import coterie.storage.update.Slot;
import coterie.storage.update.Update;
import coterie.storage.update.UpdateListener;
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
     * Returns the shard's incarnation, a random id that is part of every dot. It changes after a
     * crash, so a dot that was sent to a peer and then lost locally is never reissued, even if its
     * incarnation was not durable.
     */
    long incarnation();

    /**
     * Returns the number of the last durable commit. It increases across restarts and crashes, and
     * decreases only if the shard's files are lost or rolled back. Thread-safe.
     */
    long lastCommitNumber();

    /** The {@link #lastCommitNumber} that the previous run had reached, or 0 if it is unknown. */
    long recoveredCommitNumber();

    /**
     * Lets the shard keep the incarnation from its last clean shutdown. Call this once it is known
     * that no peer has seen a later run of the node. Otherwise the shard takes a new incarnation
     * before it coordinates its first write, because a rolled-back directory would reissue old
     * dots. The call has no effect after that write, or if there is no such incarnation.
     */
    void keepIncarnation();

    /**
     * Reads the key's record. The result includes every completed update, and none that a crash
     * could undo, because a later read could then return older data. With {@code async} durability,
     * it also includes acknowledged updates that are not yet synced.
     */
    void read(Key key, Consumer<RecordLookup> listener);

    /**
     * Like {@link #read}, but merges in this shard's hints for the key, for all targets. A fallback
     * uses it to serve reads. It costs extra only if the shard has hints. The result is unverified
     * if a hint is corrupt or contradicts the record.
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
     * Queues updates of distinct slots that are applied atomically. They are acknowledged after
     * their transaction is synced. One sync covers all updates that were queued during the previous
     * sync (group commit).
     */
    void update(List<CommitStep> steps);

    /**
     * Rejects the key's queued commits whose callers have stopped waiting, without waiting for the
     * writer thread. A commit that the writer has already dequeued is not affected.
     */
    void dropAbandonedUpdates(Key key);

    /** Reads the next page of a table. */
    <P> void scan(TableScan<P> scan, Consumer<@Nullable P> listener);

    /** False only if the expiry index is empty, so that it need not be scanned. */
    boolean mayHaveExpiringValues();

    /**
     * Queues one step of building a change index. The listener receives true if no further step is
     * needed.
     */
    void buildChangeIndex(ChangeIndexStep step, RegisterUpdateListener<Boolean> listener);

    /** The buckets that have had a change index since the shard was opened. */
    SortedSet<String> indexedBuckets();

    /** Replaces the change listener. Null removes it. */
    void setChangeListener(@Nullable ChangeListener listener);

    /**
     * Sets the number of regions that have replicas, which is 1 at first. A counter needs more
     * subtotals before it is folded if more replicas increment it.
     */
    void setRegionCount(int count);

    /** Lets reads keep decoded maps within this quota, which nothing else may use. */
    void setMapCacheQuota(Quota quota);

    /**
     * Returns the totals of durable hints for each target that has any, sorted by target.
     * Thread-safe, and served from memory.
     */
    List<HintBacklog> hintBacklogs();

    /**
     * Returns the durable pending repairs, each with the number of the last commit that recorded
     * it. Thread-safe, and served from memory.
     */
    SortedMap<PendingRepair, Long> pendingRepairs();

    /**
     * Records or clears pending repairs, bypassing the queue's limits.
     *
     * @param onDurable called once the change is durable, even if it had no effect; not called if
     *     the commit fails, so the caller must retry
     */
    void updatePendingRepairs(PendingRepairChange change, Runnable onDurable);

    /**
     * Queues an update of a partition's register rows. It is neither acknowledged nor visible to
     * reads until it is synced, regardless of the durability setting.
     */
    <A> void updateRegisters(
            PartitionId partition, RegisterRowUpdate<A> update, RegisterUpdateListener<A> listener);

    /** Atomically reads the synced versions of a key's register row and the partition-wide row. */
    void readRegister(Key key, RegisterReadListener listener);

    /**
     * Whether the shard may have lost data: it is new, was restored or rolled back, or its metadata
     * or commit log was corrupt. This stays true until a {@link
     * PendingRepairChange.AcknowledgeLostWrites} is durable.
     */
    boolean mayHaveLostData();

    /**
     * Reads a node of a partition's Merkle trees as of the last commit. The trees exclude
     * uncommitted updates and hints.
     *
     * <p>If the shard started without a usable checkpoint, or found a corrupt record, the affected
     * leaves are untrusted until {@link #rehash} has recomputed them.
     *
     * @param table {@link ShardTable#RECORDS} or {@link ShardTable#REGISTERS}
     * @throws IllegalArgumentException if there is no such node
     */
    void readTreeNode(ShardTable table, TreeQuery query, Consumer<@Nullable TreeView> listener);

    default void readTreeNode(TreeQuery query, Consumer<@Nullable TreeView> listener) {
        readTreeNode(ShardTable.RECORDS, query, listener);
    }

    /**
     * Tells whether the trees prove that no record of the partition has a replica count below
     * {@code minReplicaCount}. The result is false if a tree is unavailable or not trusted.
     */
    default void provesMinReplicaCount(
            PartitionId partition, int minReplicaCount, Consumer<Boolean> listener) {
        TreeQuery filtered = TreeQuery.root(partition, minReplicaCount);
        readTreeNode(
                TreeQuery.root(partition, 1),
                all ->
                        readTreeNode(
                                filtered, some -> listener.accept(areTrustedAndEqual(all, some))));
    }

    private static boolean areTrustedAndEqual(@Nullable TreeView first, @Nullable TreeView second) {
        return first != null
                && second != null
                && first.trusted()
                && second.trusted()
                && first.digest().equals(second.digest());
    }

    /** Reads digests of key ranges within collections, as of the last commit. */
    void readSegments(
            ShardTable table, SegmentQuery query, Consumer<SegmentQuery.@Nullable Result> listener);

    default void readSegments(
            SegmentQuery query, Consumer<SegmentQuery.@Nullable Result> listener) {
        readSegments(ShardTable.RECORDS, query, listener);
    }

    /**
     * Recomputes a bounded number of Merkle leaves from the stored records, between two commits.
     * Updates between steps are applied to the trees as usual.
     *
     * @throws IllegalArgumentException if there is no such partition or leaf
     */
    void rehash(ShardTable table, Rehash rehash, Consumer<Rehash.@Nullable StepResult> listener);

    /** Whether a disk failure or corruption has stopped the shard. Thread-safe. */
    boolean isStopped();

    /** Whether the shard last found too little space for anything but deletes. Thread-safe. */
    boolean isFull();

    /**
     * Tests the disk, independently of the writer and its load. The listener is not called while
     * the disk hangs, so the caller must wait for one result before it asks for the next.
     */
    void probeDisk(Consumer<DiskProbe> listener);

    /** Returns the corruption that has stopped the shard, or null. Thread-safe. */
    @Nullable ShardCorruption corruption();

    /**
     * False while rows that an older release or a restore stored still lack their checksums.
     * Thread-safe.
     */
    boolean hasAllChecksums();

    /**
     * Returns whether a commit would survive the loss of the commit log. If not, starts a flush.
     */
    boolean ensureFlushed(long commit);

    /** Returns current counts and sizes. It is cheap enough to call every second. */
    StorageStatistics statistics();

    /**
     * Stops accepting updates, completes the queued ones, records a clean shutdown and closes the
     * store. The callback runs once all of that is durable.
     */
    void close(Runnable onClosed);
}
