package coterie.replication.repair.transfer;

import coterie.replication.repair.RepairContext;
import coterie.replication.shard.Event;
import coterie.replication.shard.JobQueue;
import coterie.replication.shard.ShardContext;
import coterie.replication.transport.message.TransferStatus;
import coterie.replication.transport.message.TransferStatus.Running;
import coterie.ring.Epoch;
import coterie.ring.IncomingReplica;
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

    /** The most replicas of one shard that are made at a time. */
    static final int MAX_RUNNING = 4;

    private final RepairContext repair;
    private final ShardContext shard;
    private final List<PartitionId> partitions;
    private final HandoverScheduler handovers;
    private final JobQueue<PartitionFetch, Boolean> jobs;
    private final List<PartitionFetch> fetches = new ArrayList<>();
    private int fetchesLeft;
    private @Nullable Epoch allCome;
    private volatile TransferStatus status;

    /**
     * @param partitions those of the shard
     */
    public Transfers(RepairContext repair, List<PartitionId> partitions) {
        this.repair = repair;
        this.shard = repair.shard();
        this.partitions = partitions;
        this.handovers =
                new HandoverScheduler(shard, repair.completeness(), partitions, this::publish);
        this.jobs =
                new JobQueue<>(
                        shard.environment(), MAX_RUNNING, PartitionFetch::attempt, this::ended);
        reckon();
        this.status = statusNow();
    }

    /** Begins to hand over what there is to hand over. */
    public void start() {
        handovers.start();
    }

    /** The shard goes by another epoch. */
    public void ringChanged() {
        reckon();
        handovers.ringChanged();
        publish();
        fetchIfAllHaveCome();
    }

    /** Every member has come to the epoch, with which a change begins. */
    public void mayFetch(Epoch begun) {
        if (allCome == null || allCome.compareTo(begun) < 0) {
            allCome = begun;
            fetchIfAllHaveCome();
        }
    }

    /** How far it is; from any thread. */
    public TransferStatus status() {
        TransferStatus known = status;
        boolean mayKeepHints = known.handoversLeft() > 0;
        return mayKeepHints && shard.engine().hintCounts().isEmpty() ? known.withoutHints() : known;
    }

    /** Which replicas are to be made; in the second step of a change all of them are. */
    private void reckon() {
        jobs.clear();
        fetchesLeft = 0;
        if (shard.holders().isBeginning()) {
            fetches.clear();
            for (PartitionId partition : partitions) {
                IncomingReplica arrival = arrival(partition);
                if (arrival != null) {
                    fetches.add(new PartitionFetch(repair, arrival, givenUp(), this::publish));
                }
            }
            fetchesLeft = fetches.size();
        }
    }

    private @Nullable IncomingReplica arrival(PartitionId partition) {
        int place = shard.holders().besides(partition).indexOf(shard.self());
        int former = shard.holders().now(partition).indexOf(shard.self());
        int formerPlace = former < 0 ? IncomingReplica.PLACES : former;
        return place < 0 || place >= formerPlace
                ? null
                : new IncomingReplica(partition, shard.self(), place, formerPlace);
    }

    private List<NodeId> givenUp() {
        PendingRingChange change = shard.rings().agreed().membership().undertaking();
        return change != null && change.change().givesUpDeparting()
                ? change.change().departing()
                : List.of();
    }

    private void fetchIfAllHaveCome() {
        if (fetchesLeft > 0 && shard.epoch().equals(allCome)) {
            fetches.forEach(jobs::add);
        }
    }

    private void ended(PartitionFetch fetch, boolean isMade) {
        if (isMade) {
            shard.happened(Event.REPLICA_MADE);
            fetchesLeft--;
        } else {
            jobs.addAfter(fetch.nextPauseNanos(), fetch);
        }
        publish();
    }

    private void publish() {
        status = statusNow();
    }

    private TransferStatus statusNow() {
        int left = handovers.left();
        return new TransferStatus(
                shard.epoch(),
                fetchesLeft,
                handovers.isHandingOver() ? left + 1 : 0,
                handovers.isDropping() ? left : 0,
                fetches.stream().mapToLong(PartitionFetch::keys).sum(),
                fetches.stream().mapToLong(PartitionFetch::bytes).sum(),
                jobs.running().stream().limit(TransferStatus.MAX_RUNNING).map(this::told).toList());
    }

    private Running told(PartitionFetch fetch) {
        NodeId source = fetch.source();
        return new Running(
                fetch.partition(),
                source == null ? shard.self() : source,
                shard.self(),
                fetch.keys(),
                fetch.keysOfAll());
    }
}
