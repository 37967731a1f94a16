package coterie.replication.strong;

import coterie.replication.membership.metadata.RegisteredDisk;
import coterie.replication.membership.metadata.StrongKeyMetadata;
import coterie.replication.shard.JobQueue;
import coterie.replication.shard.ShardContext;
import coterie.replication.strong.register.PartitionState;
import coterie.replication.strong.register.PartitionState.Part;
import coterie.ring.Epoch;
import coterie.ring.NodeId;
import coterie.ring.PartitionId;
import coterie.storage.Cell;
import coterie.storage.CellListener;
import coterie.storage.CellUpdate;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/**
 * Maintains this node's acceptor state for each partition of a shard. It stores each new epoch
 * durably before the node takes part in it, and has a new replica fetch the registers that were
 * chosen earlier.
 */
final class StrongPartitions {

    /** After which a disk that did not take something is asked again. */
    private static final long RETRY_NANOS = 100_000_000L;

    /** So many partitions fetch a page at once. */
    private static final int MAX_FETCHING = 4;

    private final ShardContext shard;
    private final List<PartitionId> partitions;
    private final Consumer<PartitionId> ready;

    /**
     * As they are on disk, where that is at the shard's epoch; their ballots may be out of date.
     */
    private final Map<PartitionId, PartitionState> states = new TreeMap<>();

    /** Of which all is known that was chosen before the change in progress. */
    private final Set<PartitionId> learned = new TreeSet<>();

    private final Set<PartitionId> toLearn = new TreeSet<>();
    private final Set<PartitionId> lost = new TreeSet<>();

    /** Cleared with each epoch and each disk, which also voids the disk updates in progress. */
    private final JobQueue<RegisterCatchUp, Long> jobs;

    private @Nullable Epoch lastChanging;
    private @Nullable RegisteredDisk disk;
    private boolean hasTakenDisk;
    private volatile int left;
    private volatile int lostPartitions;

    /**
     * @param partitions those of the shard
     * @param ready hears of each once it is at the epoch, with nothing to learn
     */
    StrongPartitions(
            ShardContext shard, List<PartitionId> partitions, Consumer<PartitionId> ready) {
        this.shard = shard;
        this.partitions = partitions;
        this.ready = ready;
        this.jobs =
                new JobQueue<>(
                        shard.environment(),
                        MAX_FETCHING,
                        (learning, next) -> learning.step(next::accept),
                        this::stepped);
        this.left = shard.rings().agreed().strong().areInUse() ? partitions.size() : 0;
    }

    /** See {@link StrongShard#takeDisk}. */
    void takeDisk(long id, boolean isAnother, Consumer<Set<Long>> durable) {
        hasTakenDisk = false;
        come();
        List<Long> ids = new ArrayList<>();
        for (PartitionId partition : partitions) {
            takeDisk(
                    partition,
                    CellUpdate.of(cells -> PartitionCell.takeDisk(cells, id, isAnother)),
                    taken -> {
                        ids.add(taken);
                        if (ids.size() == partitions.size()) {
                            hasTakenDisk = true;
                            come();
                            durable.accept(new TreeSet<>(ids));
                        }
                    });
        }
        if (partitions.isEmpty()) {
            durable.accept(Set.of());
        }
    }

    private void takeDisk(PartitionId partition, CellUpdate<Long> update, Consumer<Long> durable) {
        Runnable again = () -> takeDisk(partition, update, durable);
        shard.engine()
                .change(
                        partition,
                        update,
                        CellListener.of(
                                durable, () -> shard.environment().after(RETRY_NANOS, again)));
    }

    /** Looks whether the partition's own cell can still be read; its loss is that of the disk. */
    void checkOwnCell(PartitionId partition) {
        if (states.containsKey(partition)) {
            Consumer<Boolean> found =
                    jobs.untilCleared(isIntact -> {
                        if (!isIntact) {
                            lostOwnCell();
                        }
                    });
            shard.engine()
                    .change(
                            partition,
                            CellUpdate.of(cells -> cells.own() instanceof Cell.Holds),
                            CellListener.of(found, () -> {}));
        }
    }

    private void lostOwnCell() {
        if (hasTakenDisk) {
            hasTakenDisk = false;
            shard.findDiskAgain();
        }
    }

    /** The shard goes by another epoch; what it has learned holds only within one change. */
    void ringChanged() {
        Epoch before = lastChanging;
        lastChanging = StrongPlacement.isSettled(shard) ? null : shard.epoch();
        if (before == null || !before.next().equals(lastChanging)) {
            learned.clear();
        }
        come();
    }

    /** The cluster has agreed on something; on this node's first disk, perhaps. */
    void agreed() {
        if (disk == null) {
            come();
        }
    }

    /**
     * Without a registered disk all is yet to be learned, so that no change counts on this node.
     */
    private void come() {
        jobs.clear();
        states.clear();
        toLearn.clear();
        lost.clear();
        StrongKeyMetadata terms = shard.rings().agreed().strong();
        if (terms.areInUse()) {
            partitions.stream()
                    .filter(one -> lists(one).getLast().contains(shard.self()))
                    .forEach(toLearn::add);
        }
        publish();
        RegisteredDisk agreed = terms.disks().get(shard.self());
        disk = agreed;
        if (agreed != null && hasTakenDisk) {
            partitions.forEach(partition -> comeTo(partition, agreed));
        }
    }

    private List<List<NodeId>> lists(PartitionId partition) {
        return StrongPlacement.electorate(shard, partition).lists();
    }

    private Part part(PartitionId partition) {
        if (lists(partition).getFirst().contains(shard.self())) {
            return Part.MEMBER;
        }
        return lists(partition).getLast().contains(shard.self()) ? Part.COMING : Part.NONE;
    }

    private void comeTo(PartitionId partition, RegisteredDisk agreed) {
        long epoch = shard.epoch().value();
        Part part = part(partition);
        Consumer<Optional<PartitionCell>> durable =
                jobs.untilCleared(own ->
                        own.ifPresentOrElse(
                                cell -> came(partition, cell, agreed), this::lostOwnCell));
        Consumer<PartitionId> again = jobs.untilCleared(same -> comeTo(same, agreed));
        shard.engine()
                .change(
                        partition,
                        CellUpdate.of(cells ->
                                PartitionCell.comeTo(cells, partition, epoch, part, agreed)),
                        CellListener.of(
                                durable,
                                () ->
                                        shard.environment()
                                                .after(
                                                        RETRY_NANOS,
                                                        () -> again.accept(partition))));
    }

    private void came(PartitionId partition, PartitionCell own, RegisteredDisk agreed) {
        PartitionState state = own.state();
        if (own.disk() != agreed.id() || state == null || state.epoch() != shard.epoch().value()) {
            return; // the cell is ahead of what this node has read of the log
        }
        states.put(partition, state);
        boolean isChanging = lists(partition).size() > 1;
        boolean hasToLearn = !state.whole() || (isChanging && !learned.contains(partition));
        if (toLearn.contains(partition) && hasToLearn) {
            jobs.add(
                    new RegisterCatchUp(
                            shard,
                            partition,
                            state.whole(),
                            jobs.untilCleared(whole -> learned(partition, whole))));
        } else {
            learned(partition, state);
        }
    }

    private void stepped(RegisterCatchUp learning, long pauseNanos) {
        checkOwnCell(learning.partition());
        if (learning.isLost()
                ? lost.add(learning.partition())
                : lost.remove(learning.partition())) {
            publish();
        }
        if (toLearn.contains(learning.partition())) {
            jobs.addAfter(pauseNanos, learning);
        }
    }

    private void learned(PartitionId partition, PartitionState state) {
        states.put(partition, state);
        learned.add(partition);
        toLearn.remove(partition);
        publish();
        ready.accept(partition);
    }

    private void publish() {
        left = toLearn.size();
        lostPartitions = lost.size();
    }

    /** What is on disk of the partition, or null where that has not come to the shard's epoch. */
    @Nullable PartitionState state(PartitionId partition) {
        return states.get(partition);
    }

    /** In how many partitions this node has not yet learned all; from any thread. */
    int left() {
        return left;
    }

    /** Of how many of them too few replicas are left to learn from; from any thread. */
    int lost() {
        return lostPartitions;
    }
}
