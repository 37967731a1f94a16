package coterie.replication.repair.hint;

import coterie.replication.shard.DeliveryOperation;
import coterie.replication.shard.ReplicaPlacement;
import coterie.replication.shard.ShardContext;
import coterie.ring.Key;
import coterie.ring.NodeId;
import coterie.ring.PartitionId;
import coterie.storage.HintScan;
import coterie.storage.PendingRepair;
import coterie.storage.PendingRepairChange;
import coterie.storage.StoredRecord;
import java.util.ArrayList;
import java.util.List;
import java.util.SortedSet;
import java.util.TreeSet;
import java.util.function.Consumer;

/**
 * Delivers a hint to the current replicas of its key, because its target is no longer one, or
 * because this node leaves before the target returns.
 *
 * <p>All reachable replicas must store it, and at least one. For the others a pending repair is
 * recorded durably, so that the hint need not wait for them. While the ring change can be
 * cancelled, a previous replica of the key must be among those that store it. A leaving node
 * requires that only if such a replica can exist.
 *
 * <p>Until then the hint stays unchanged, including its age. Storing a new hint for each replica
 * would make it younger than its content, and a tombstone that supersedes it could be purged
 * ({@link coterie.replication.repair.PurgeProof}).
 */
final class RerouteHint extends DeliveryOperation<RerouteHint> {

    static final long TIMEOUT_NANOS = 10_000_000_000L;

    private final Key key;
    private final StoredRecord record;
    private final List<NodeId> now;
    private final boolean isLeaving;
    private final List<NodeId> before;
    private final SortedSet<NodeId> taken = new TreeSet<>();
    private boolean isBegun;
    private boolean isRejected;
    private long pauseNanos;

    /**
     * @param listener hears of the end, once
     */
    RerouteHint(ShardContext shard, HintScan.Entry hint, Consumer<RerouteHint> listener) {
        super(shard, TIMEOUT_NANOS, listener);
        this.key = hint.key();
        this.record = hint.hint().record();
        PartitionId partition = shard.rings().partitionOf(key);
        ReplicaPlacement holders = shard.holders();
        this.now = firstOf(holders.now(partition));
        this.isLeaving = holders.isHandingOver();
        this.before = holders.isBeginning() ? List.of() : firstOf(holders.besides(partition));
    }

    private List<NodeId> firstOf(List<NodeId> holders) {
        return holders.subList(0, Math.min(record.copies(), holders.size()));
    }

    /** Whether the hint has done its work. */
    boolean isDone() {
        return isIdle()
                && !isRejected
                && taken.stream().anyMatch(now::contains)
                && (before.isEmpty()
                        || taken.stream().anyMatch(before::contains)
                        || (isLeaving && !mayBeUndone()));
    }

    /** Whether the ring of before may come back, and any that take it hold it by that one, too. */
    private boolean mayBeUndone() {
        return before.contains(shard().self()) || before.stream().anyMatch(now::contains);
    }

    /** How long those who took it ask to wait before the next one. */
    long pauseNanos() {
        return pauseNanos;
    }

    /** It is for the next hint to wait. */
    @Override
    protected void pause(long nanos) {
        pauseNanos = Math.max(pauseNanos, nanos);
    }

    void start() {
        armDeadline();
        SortedSet<NodeId> holders = new TreeSet<>(now);
        if (isLeaving) {
            holders.addAll(before);
        }
        List<NodeId> away = new ArrayList<>();
        for (NodeId holder : holders) {
            boolean isHere = holder.equals(shard().self());
            boolean mayTake = now.contains(holder) && shard().isInReach(holder);
            if (isHere || (mayTake && shard().canSendTo(holder))) {
                bring(holder, key, record.shared(), isHeld -> taken(holder, isHeld));
            } else {
                away.add(holder);
            }
        }
        if (away.size() < holders.size()) {
            away.forEach(this::notePendingRepair);
        }
        isBegun = true;
        proceed();
    }

    private void taken(NodeId holder, boolean isHeld) {
        isRejected |= !isHeld;
        if (isHeld) {
            taken.add(holder);
        }
    }

    private void notePendingRepair(NodeId primary) {
        PartitionId partition = shard().rings().partitionOf(key);
        PendingRepair owed =
                new PendingRepair(partition, primary, PendingRepair.Reason.MISSED_HINT);
        Consumer<Boolean> noted = begin(0, _ -> {});
        shard().engine().change(new PendingRepairChange.Note(owed), () -> noted.accept(true));
    }

    @Override
    protected void proceed() {
        if (isBegun && isIdle()) {
            finish(this);
        }
    }

    @Override
    protected void expired() {
        finish(this);
    }
}
