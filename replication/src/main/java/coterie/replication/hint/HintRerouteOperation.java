package coterie.replication.hint;

import coterie.cluster.shard.ReplicaPlacement;
import coterie.cluster.shard.ShardContext;
import coterie.replication.replica.DeliveryOperation;
import coterie.ring.Key;
import coterie.ring.NodeId;
import coterie.ring.PartitionId;
import coterie.storage.row.StoredRecord;
import coterie.storage.scan.HintScan;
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
 * ({@link coterie.replication.purge.PurgeProof}).
 */
final class HintRerouteOperation extends DeliveryOperation<HintRerouteOperation> {

    static final long TIMEOUT_NANOS = 10_000_000_000L;

    private final Key key;
    private final StoredRecord record;
    private final List<NodeId> currentReplicas;
    private final boolean isLeaving;
    private final List<NodeId> previousReplicas;
    private final SortedSet<NodeId> acknowledged = new TreeSet<>();
    private boolean hasSentAll;
    private boolean hasFailure;
    private long pauseNanos;

    /**
     * @param listener is called once, when the operation ends
     */
    HintRerouteOperation(
            ShardContext shard, HintScan.Entry hint, Consumer<HintRerouteOperation> listener) {
        super(shard, TIMEOUT_NANOS, listener);
        this.key = hint.key();
        this.record = hint.hint().record();
        PartitionId partition = shard.rings().partitionOf(key);
        ReplicaPlacement placement = shard.placement();
        this.currentReplicas = placement.readReplicas(partition).nodes(record.replicaCount());
        this.isLeaving = placement.isHandingOver();
        this.previousReplicas =
                placement.isBuildingNewReplicas()
                        ? List.of()
                        : placement.extraWriteReplicas(partition).nodes(record.replicaCount());
    }

    /** Whether enough replicas have stored the record for the hint to be removed. */
    boolean canRemoveHint() {
        return isIdle()
                && !hasFailure
                && acknowledged.stream().anyMatch(currentReplicas::contains)
                && (previousReplicas.isEmpty()
                        || acknowledged.stream().anyMatch(previousReplicas::contains)
                        || (isLeaving && !needsPreviousReplica()));
    }

    /**
     * Whether some possible recipient is also a replica in the previous ring, which a cancellation
     * would restore.
     */
    private boolean needsPreviousReplica() {
        return previousReplicas.contains(shard().self())
                || previousReplicas.stream().anyMatch(currentReplicas::contains);
    }

    /** The longest pause that any recipient requested. */
    long pauseNanos() {
        return pauseNanos;
    }

    /** Only records the pause, which the caller applies before the next hint. */
    @Override
    protected void pause(long nanos) {
        pauseNanos = Math.max(pauseNanos, nanos);
    }

    void start() {
        armDeadline();
        SortedSet<NodeId> replicas = new TreeSet<>(currentReplicas);
        if (isLeaving) {
            replicas.addAll(previousReplicas);
        }
        List<NodeId> skipped = new ArrayList<>();
        for (NodeId replica : replicas) {
            boolean isLocal = replica.equals(shard().self());
            boolean canReceive = currentReplicas.contains(replica) && shard().isResponsive(replica);
            if (isLocal || (canReceive && shard().canSendTo(replica))) {
                deliverRecord(
                        replica,
                        key,
                        record.toReplicated(),
                        isStored -> onDeliveryResult(replica, isStored));
            } else {
                skipped.add(replica);
            }
        }
        if (skipped.size() < replicas.size()) {
            skipped.forEach(this::recordPendingRepair);
        }
        hasSentAll = true;
        sendMoreOrFinish();
    }

    private void onDeliveryResult(NodeId replica, boolean isStored) {
        hasFailure |= !isStored;
        if (isStored) {
            acknowledged.add(replica);
        }
    }

    private void recordPendingRepair(NodeId primary) {

        Consumer<Boolean> onRecorded = trackInFlight(0, _ -> {});
        shard().trust().beforeDroppingHint(primary, key, () -> onRecorded.accept(true));
    }

    @Override
    protected void sendMoreOrFinish() {
        if (hasSentAll && isIdle()) {
            finish(this);
        }
    }

    @Override
    protected void onDeadline() {
        finish(this);
    }
}
