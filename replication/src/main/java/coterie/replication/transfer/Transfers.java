package coterie.replication.transfer;

import coterie.cluster.environment.Event;
import coterie.cluster.environment.JobQueue;
import coterie.cluster.message.TransferStatus;
import coterie.cluster.message.TransferStatus.RunningTransfer;
import coterie.cluster.shard.ShardContext;
import coterie.replication.repair.RepairContext;
import coterie.ring.Epoch;
import coterie.ring.IncomingReplica;
import coterie.ring.Membership;
import coterie.ring.NodeId;
import coterie.ring.PartitionId;
import coterie.ring.PendingRingChange;
import java.util.ArrayList;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * Moves a shard's data in a ring change. It fetches the partitions that the shard gains, and hands
 * over those that it loses.
 *
 * <p>New replicas are built in the first step of a change, once every member has reached that step.
 * From then on each write needs acknowledgements in both rings, so only what the old replicas hold
 * at that time must be fetched. Progress is kept only in memory. A restarted node starts over, and
 * comparison shows how little is left.
 */
public final class Transfers {

    /** The maximum number of partitions that one shard fetches concurrently. */
    static final int MAX_CONCURRENT_FETCHES = 4;

    private final RepairContext repairContext;
    private final ShardContext shard;
    private final List<PartitionId> partitions;
    private final HandoverScheduler handovers;
    private final JobQueue<PartitionFetch, Boolean> jobs;
    private final List<PartitionFetch> fetches = new ArrayList<>();
    private int remainingFetches;
    private @Nullable Epoch epochReachedByAllMembers;
    private volatile TransferStatus status;

    public Transfers(RepairContext repairContext, List<PartitionId> partitions) {
        this.repairContext = repairContext;
        this.shard = repairContext.shard();
        this.partitions = partitions;
        this.handovers =
                new HandoverScheduler(
                        shard, repairContext.corruptRecords(), partitions, this::publishStatus);
        this.jobs =
                new JobQueue<>(
                        shard.environment(),
                        MAX_CONCURRENT_FETCHES,
                        PartitionFetch::attempt,
                        this::onAttemptEnded);
        planFetches();
        this.status = computeStatus();
    }

    public void start() {
        handovers.start();
    }

    public void onRingChanged() {
        planFetches();
        handovers.onRingChanged();
        publishStatus();
        startFetchesIfAllowed();
    }

    /** Called once every member has reached the first epoch of a ring change. */
    public void allowFetching(Epoch epoch) {
        if (epochReachedByAllMembers == null || epochReachedByAllMembers.compareTo(epoch) < 0) {
            epochReachedByAllMembers = epoch;
            startFetchesIfAllowed();
        }
    }

    /** Thread-safe. */
    public TransferStatus status() {
        TransferStatus published = status;
        boolean isHandingOver = published.handoversLeft() > 0;
        return isHandingOver
                        && !shard.engine().isStopped()
                        && shard.engine().hintBacklogs().isEmpty()
                ? published.withoutHintHandover()
                : published;
    }

    /**
     * Determines which new replicas to build. After the first step of a ring change, none remain.
     */
    private void planFetches() {
        jobs.clear();
        remainingFetches = 0;
        if (shard.placement().isBuildingNewReplicas()) {
            fetches.clear();
            for (PartitionId partition : partitions) {
                IncomingReplica incoming = incomingReplica(partition);
                if (incoming != null) {
                    fetches.add(
                            new PartitionFetch(
                                    repairContext, incoming, absentMembers(), this::publishStatus));
                }
            }
            remainingFetches = fetches.size();
        }
    }

    private @Nullable IncomingReplica incomingReplica(PartitionId partition) {
        return IncomingReplica.of(
                partition,
                shard.self(),
                shard.placement().readReplicas(partition),
                shard.placement().extraWriteReplicas(partition));
    }

    private List<NodeId> absentMembers() {
        Membership membership = shard.rings().metadata().membership();
        List<NodeId> absent = new ArrayList<>(membership.missedChanges().skipped());
        PendingRingChange change = membership.pendingChange();
        if (change != null) {
            absent.addAll(change.deadMembers());
        }
        return absent;
    }

    private void startFetchesIfAllowed() {
        if (remainingFetches > 0 && shard.epoch().equals(epochReachedByAllMembers)) {
            fetches.forEach(jobs::add);
        }
    }

    private void onAttemptEnded(PartitionFetch fetch, boolean isComplete) {
        if (isComplete) {
            shard.recordEvent(Event.REPLICA_TRANSFER_COMPLETED);
            remainingFetches--;
        } else {
            jobs.addAfter(fetch.nextPauseNanos(), fetch);
        }
        publishStatus();
    }

    private void publishStatus() {
        status = computeStatus();
    }

    private TransferStatus computeStatus() {
        int remainingPartitions = handovers.remainingPartitions();
        return new TransferStatus(
                shard.epoch(),
                remainingFetches,
                handovers.isHandingOver() ? remainingPartitions + 1 : 0,
                handovers.isDropping() ? remainingPartitions : 0,
                fetches.stream().mapToLong(PartitionFetch::copiedKeys).sum(),
                fetches.stream().mapToLong(PartitionFetch::copiedBytes).sum(),
                jobs.running().stream()
                        .limit(TransferStatus.MAX_LISTED_TRANSFERS)
                        .map(this::progressOf)
                        .toList());
    }

    private RunningTransfer progressOf(PartitionFetch fetch) {
        NodeId source = fetch.source();
        return new RunningTransfer(
                fetch.partition(),
                source == null ? shard.self() : source,
                shard.self(),
                fetch.copiedKeys(),
                fetch.estimatedTotalKeys());
    }
}
