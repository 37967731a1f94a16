package coterie.features.strong;

import coterie.cluster.environment.JobQueue;
import coterie.cluster.metadata.RegisteredDisk;
import coterie.cluster.metadata.StrongKeyMetadata;
import coterie.cluster.register.PartitionState;
import coterie.cluster.register.PartitionState.ReplicaRole;
import coterie.cluster.shard.ShardContext;
import coterie.features.strong.replica.DiskIdAssignment;
import coterie.features.strong.replica.StoredPartition;
import coterie.features.strong.replica.StrongPlacement;
import coterie.ring.Epoch;
import coterie.ring.NodeId;
import coterie.ring.PartitionId;
import coterie.storage.RegisterRowUpdate;
import coterie.storage.RegisterUpdateListener;
import coterie.storage.row.RegisterRow;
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

    /** The delay before a failed storage update is retried. */
    private static final long RETRY_NANOS = 100_000_000L;

    private static final int MAX_CONCURRENT_FETCHES = 4;

    private final ShardContext shard;
    private final List<PartitionId> partitions;
    private final Consumer<PartitionId> onReady;

    /**
     * The stored states of the partitions that have reached the shard's epoch. Their ballots may be
     * out of date.
     */
    private final Map<PartitionId, PartitionState> states = new TreeMap<>();

    /** The partitions that have every state that was chosen before the current ring change. */
    private final Set<PartitionId> caughtUp = new TreeSet<>();

    private final Set<PartitionId> pendingCatchUp = new TreeSet<>();
    private final Set<PartitionId> lackingSources = new TreeSet<>();

    /**
     * Cleared whenever the epoch or the disk id changes, which also disables the callbacks of
     * storage updates in progress.
     */
    private final JobQueue<RegisterCatchUp, Long> jobs;

    /** The partitions without a row, which wait for {@link #replaceLostRows}. */
    private final Set<PartitionId> lostRows = new TreeSet<>();

    private long diskIdLookups;
    private @Nullable Epoch ringChangeEpoch;
    private @Nullable RegisteredDisk disk;
    private boolean hasDiskId;
    private volatile int pendingCount;
    private volatile int unrecoverableCount;

    /**
     * @param partitions the shard's partitions
     * @param onReady receives each partition once it has reached the epoch and caught up
     */
    StrongPartitions(
            ShardContext shard, List<PartitionId> partitions, Consumer<PartitionId> onReady) {
        this.shard = shard;
        this.partitions = partitions;
        this.onReady = onReady;
        this.jobs =
                new JobQueue<>(
                        shard.environment(),
                        MAX_CONCURRENT_FETCHES,
                        (catchUp, next) -> catchUp.step(next::accept),
                        this::onCatchUpStep);
        this.pendingCount = shard.rings().metadata().strong().isInUse() ? partitions.size() : 0;
    }

    /** See {@link StrongShard#assignDiskId}. */
    void assignDiskId(
            long id, DiskIdAssignment assignment, Consumer<List<Optional<Long>>> onDurable) {
        hasDiskId = false;
        diskIdLookups++;
        lostRows.clear();
        advanceAllPartitions();
        List<Optional<Long>> ids = new ArrayList<>();
        for (PartitionId partition : partitions) {
            updateUntilDurable(
                    partition,
                    diskIdLookups,
                    RegisterRowUpdate.of(
                            rows -> StoredPartition.assignDiskId(rows, id, assignment)),
                    assignedId -> {
                        ids.add(assignedId);
                        if (assignedId.isEmpty()) {
                            lostRows.add(partition);
                        }
                        if (ids.size() == partitions.size()) {
                            hasDiskId = true;
                            advanceAllPartitions();
                            onDurable.accept(ids);
                        }
                    });
        }
        if (partitions.isEmpty()) {
            onDurable.accept(ids);
        }
    }

    /** See {@link StrongShard#replaceLostRows}. */
    void replaceLostRows(long diskId, Epoch epoch) {
        for (PartitionId partition : List.copyOf(lostRows)) {
            updateUntilDurable(
                    partition,
                    diskIdLookups,
                    RegisterRowUpdate.of(
                            rows -> StoredPartition.replaceIfLost(rows, diskId, epoch.value())),
                    _ -> {
                        if (lostRows.remove(partition) && lostRows.isEmpty()) {
                            advanceAllPartitions();
                        }
                    });
        }
    }

    /** Gives up once a later lookup has begun, which may have found a later loss. */
    private <T> void updateUntilDurable(
            PartitionId partition,
            long lookup,
            RegisterRowUpdate<T> update,
            Consumer<T> onDurable) {
        if (lookup != diskIdLookups) {
            return;
        }
        Runnable retry = () -> updateUntilDurable(partition, lookup, update, onDurable);
        shard.engine()
                .updateRegisters(
                        partition,
                        update,
                        RegisterUpdateListener.of(
                                result -> {
                                    if (lookup == diskIdLookups) {
                                        onDurable.accept(result);
                                    }
                                },
                                () -> shard.environment().schedule(RETRY_NANOS, retry)));
    }

    /** Checks that the row with the partition's state is still readable. */
    void checkPartitionRow(PartitionId partition) {
        if (states.containsKey(partition)) {
            Consumer<Boolean> onChecked =
                    jobs.ignoreAfterClear(isIntact -> {
                        if (!isIntact) {
                            onPartitionRowLost();
                        }
                    });
            shard.engine()
                    .updateRegisters(
                            partition,
                            RegisterRowUpdate.of(
                                    rows -> rows.partitionRow() instanceof RegisterRow.Present),
                            RegisterUpdateListener.of(onChecked, () -> {}));
        }
    }

    private void onPartitionRowLost() {
        if (hasDiskId) {
            hasDiskId = false;
            shard.reloadDiskId();
        }
    }

    /**
     * Switches to the shard's new epoch. A finished catch-up stays valid only across consecutive
     * steps of one ring change.
     */
    void onRingChanged() {
        Epoch previousEpoch = ringChangeEpoch;
        ringChangeEpoch = StrongPlacement.isRingSettled(shard) ? null : shard.epoch();
        if (previousEpoch == null || !previousEpoch.next().equals(ringChangeEpoch)) {
            caughtUp.clear();
        }
        advanceAllPartitions();
    }

    /**
     * Advances the partitions if this node's disk was not registered yet, because the new metadata
     * may register it.
     */
    void onMetadataChanged() {
        if (disk == null) {
            advanceAllPartitions();
        }
    }

    /**
     * Advances all partitions to the shard's epoch. Until the disk is registered they count as
     * pending, so that no ring change relies on this node.
     */
    private void advanceAllPartitions() {
        jobs.clear();
        states.clear();
        pendingCatchUp.clear();
        lackingSources.clear();
        StrongKeyMetadata metadata = shard.rings().metadata().strong();
        if (metadata.isInUse()) {
            partitions.stream()
                    .filter(partition -> primaryLists(partition).getLast().contains(shard.self()))
                    .forEach(pendingCatchUp::add);
        }
        publishCounts();
        RegisteredDisk registeredDisk = metadata.disks().get(shard.self());
        disk = registeredDisk;
        if (registeredDisk != null && hasDiskId) {
            partitions.stream()
                    .filter(partition -> !lostRows.contains(partition))
                    .forEach(partition -> advancePartition(partition, registeredDisk));
        }
    }

    private List<List<NodeId>> primaryLists(PartitionId partition) {
        return StrongPlacement.acceptorSet(shard, partition).primariesByRing();
    }

    private ReplicaRole roleIn(PartitionId partition) {
        if (primaryLists(partition).getFirst().contains(shard.self())) {
            return ReplicaRole.CURRENT;
        }
        return primaryLists(partition).getLast().contains(shard.self())
                ? ReplicaRole.INCOMING
                : ReplicaRole.NONE;
    }

    private void advancePartition(PartitionId partition, RegisteredDisk registeredDisk) {
        long epoch = shard.epoch().value();
        ReplicaRole role = roleIn(partition);
        Consumer<Optional<StoredPartition>> onDurable =
                jobs.ignoreAfterClear(result ->
                        result.ifPresentOrElse(
                                stored -> onAdvanced(partition, stored, registeredDisk),
                                this::onPartitionRowLost));
        Consumer<PartitionId> retry =
                jobs.ignoreAfterClear(partitionId -> advancePartition(partitionId, registeredDisk));
        shard.engine()
                .updateRegisters(
                        partition,
                        RegisterRowUpdate.of(rows ->
                                StoredPartition.advanceToEpoch(
                                        rows, partition, epoch, role, registeredDisk)),
                        RegisterUpdateListener.of(
                                onDurable,
                                () ->
                                        shard.environment()
                                                .schedule(
                                                        RETRY_NANOS,
                                                        () -> retry.accept(partition))));
    }

    private void onAdvanced(
            PartitionId partition, StoredPartition stored, RegisteredDisk registeredDisk) {
        PartitionState state = stored.state();
        if (stored.diskId() != registeredDisk.id()
                || state == null
                || state.epoch() != shard.epoch().value()
                || state.role() != roleIn(partition)) {
            return; // the stored row is ahead of this node's view of the metadata log
        }
        states.put(partition, state);
        boolean isChanging = primaryLists(partition).size() > 1;
        boolean needsCatchUp = !state.isComplete() || (isChanging && !caughtUp.contains(partition));
        if (pendingCatchUp.contains(partition) && needsCatchUp) {
            jobs.add(
                    new RegisterCatchUp(
                            shard,
                            partition,
                            state.isComplete(),
                            jobs.ignoreAfterClear(
                                    completedState -> markCaughtUp(partition, completedState))));
        } else {
            markCaughtUp(partition, state);
        }
    }

    private void onCatchUpStep(RegisterCatchUp catchUp, long pauseNanos) {
        checkPartitionRow(catchUp.partition());
        if (catchUp.hasTooFewSources()
                ? lackingSources.add(catchUp.partition())
                : lackingSources.remove(catchUp.partition())) {
            publishCounts();
        }
        if (pendingCatchUp.contains(catchUp.partition())) {
            jobs.addAfter(pauseNanos, catchUp);
        }
    }

    private void markCaughtUp(PartitionId partition, PartitionState state) {
        states.put(partition, state);
        caughtUp.add(partition);
        pendingCatchUp.remove(partition);
        publishCounts();
        onReady.accept(partition);
    }

    private void publishCounts() {
        pendingCount = pendingCatchUp.size();
        unrecoverableCount = lackingSources.size();
    }

    /** The partition's stored state, or null if it has not reached the shard's epoch. */
    @Nullable PartitionState state(PartitionId partition) {
        return states.get(partition);
    }

    /** The number of partitions that have yet to catch up. Thread-safe. */
    int pendingCount() {
        return pendingCount;
    }

    /**
     * The number of partitions that cannot catch up, because too few complete replicas remain.
     * Thread-safe.
     */
    int unrecoverableCount() {
        return unrecoverableCount;
    }
}
