package coterie.features.strong;

import coterie.cluster.environment.Backoff;
import coterie.cluster.message.PeerReply;
import coterie.cluster.message.PeerReply.Reason;
import coterie.cluster.register.PartitionState;
import coterie.cluster.shard.PeerCall;
import coterie.cluster.shard.ShardContext;
import coterie.features.strong.register.AcceptorSet;
import coterie.features.strong.register.RegisterReply;
import coterie.features.strong.register.RegisterReply.Registers.RegisterCopy;
import coterie.features.strong.register.RegisterRequest;
import coterie.features.strong.replica.StoredAcceptors;
import coterie.features.strong.replica.StoredPartition;
import coterie.features.strong.replica.StoredRegister;
import coterie.features.strong.replica.StrongPlacement;
import coterie.ring.Epoch;
import coterie.ring.Key;
import coterie.ring.NodeId;
import coterie.ring.PartitionId;
import coterie.storage.RegisterRowUpdate;
import coterie.storage.RegisterUpdateListener;
import coterie.storage.row.RegisterRows;
import java.util.ArrayDeque;
import java.util.Deque;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.function.Consumer;
import java.util.function.LongConsumer;
import org.jspecify.annotations.Nullable;

/**
 * Copies a partition's registers to this replica, within one epoch. The sources must be complete,
 * which means that they have lost no Paxos votes. It fetches from enough of them to intersect every
 * majority of the current replica set.
 *
 * <p>If too few complete replicas remain and an operator has accepted the data loss, it salvages
 * whatever the other replicas still have.
 */
final class RegisterCatchUp {

    private static final Backoff RETRY_BACKOFF = new Backoff(40_000_000L, 2_560_000_000L);

    private final ShardContext shard;
    private final PartitionId partition;
    private final boolean isAlreadyComplete;
    private final Epoch epoch;
    private final StoredAcceptors acceptors;
    private final Consumer<PartitionState> onComplete;

    /**
     * The replicas that have not been fully fetched, in query order. This node reads its own data
     * too, to detect corruption.
     */
    private final Deque<NodeId> sources = new ArrayDeque<>();

    /** The sources that have reported incomplete data, or have been removed from the cluster. */
    private final Set<NodeId> incompleteSources = new TreeSet<>();

    private final Map<NodeId, Key> resumeKeys = new TreeMap<>();
    private int sourcesNeeded;
    private int failures;
    private boolean isSalvaging;

    /**
     * @param isAlreadyComplete whether this replica is complete already, and catches up only
     *     because the replica set is changing
     * @param onComplete receives the partition's state once it is durably marked complete
     */
    RegisterCatchUp(
            ShardContext shard,
            PartitionId partition,
            boolean isAlreadyComplete,
            Consumer<PartitionState> onComplete) {
        this.shard = shard;
        this.partition = partition;
        this.isAlreadyComplete = isAlreadyComplete;
        this.epoch = shard.epoch();
        this.acceptors = StoredAcceptors.forCurrentEpoch(shard);
        this.onComplete = onComplete;
        AcceptorSet acceptorSet = StrongPlacement.acceptorSet(shard, partition);
        this.sourcesNeeded = acceptorSet.requiredCatchUpSources();
        for (NodeId member : shard.peers().rank(acceptorSet.primariesByRing().getFirst())) {
            if (shard.rings().metadata().strong().disks().containsKey(member)) {
                sources.add(member);
            } else {
                // Without a registered disk it has never voted, so there is nothing to fetch.
                sourcesNeeded--;
            }
        }
    }

    PartitionId partition() {
        return partition;
    }

    /** Whether too few of the remaining sources may be complete for the catch-up to finish. */
    boolean hasTooFewSources() {
        return !isSalvaging && sources.size() - incompleteSources.size() < sourcesNeeded;
    }

    /**
     * Fetches and stores one page, or marks the partition complete if nothing is left to fetch.
     *
     * @param scheduleNextStep receives the delay before the next step, in nanoseconds
     */
    void step(LongConsumer scheduleNextStep) {
        if (!StrongPlacement.canParticipate(shard)) {
            // The data directory may still turn out to be rolled back,
            // which would invalidate everything fetched.
            shard.environment().schedule(0, () -> backOff(scheduleNextStep));
            return;
        }
        if (hasTooFewSources() && StrongPlacement.isLossAccepted(shard)) {
            isSalvaging = true;
            sources.removeIf(member -> StrongPlacement.isRemoved(shard, member));
            sourcesNeeded = sources.size();
        }
        if (sourcesNeeded <= 0) {
            markComplete(scheduleNextStep);
            return;
        }
        NodeId source = sources.getFirst();
        new PeerCall(shard, source, Proposers.CALL_TIMEOUT_NANOS)
                .onlyIfResponsive()
                .send(
                        id ->
                                new RegisterRequest.Fetch(
                                        id, epoch, partition, resumeKeys.get(source), isSalvaging),
                        page -> onPage(source, page, scheduleNextStep),
                        failure -> tryNextSource(source, failure.rejection(), scheduleNextStep));
    }

    private void onPage(
            NodeId source, RegisterReply.Registers page, LongConsumer scheduleNextStep) {
        if (page.epoch().equals(epoch)) {
            incompleteSources.remove(source);
            storePage(source, page, scheduleNextStep);
        } else {
            tryNextSource(source, null, scheduleNextStep);
        }
    }

    private void tryNextSource(
            NodeId source, PeerReply.@Nullable Refused rejection, LongConsumer scheduleNextStep) {
        if (rejection != null
                ? rejection.reason() == Reason.STORAGE_FAILED
                : StrongPlacement.isRemoved(shard, source)) {
            incompleteSources.add(source);
        }
        sources.add(sources.remove());
        backOff(scheduleNextStep);
    }

    private void backOff(LongConsumer scheduleNextStep) {
        scheduleNextStep.accept(
                RETRY_BACKOFF.jitteredDelayNanos(failures++, shard.environment().random()));
    }

    private void storePage(
            NodeId source, RegisterReply.Registers page, LongConsumer scheduleNextStep) {
        List<RegisterCopy> registers =
                page.registers().stream()
                        .filter(entry -> shard.rings().partitionOf(entry.key()).equals(partition))
                        .toList();
        long bytes =
                registers.stream()
                        .mapToLong(entry ->
                                (long) StoredRegister.OVERHEAD_BYTES
                                        + entry.copy().state().storedBytes())
                        .sum();
        // A complete replica may use the disk reserve: it has nearly all the data already, and the
        // ring change may be what frees its full disk.
        RegisterRowUpdate<Boolean> update =
                RegisterRowUpdate.of(
                                bytes,
                                isAlreadyComplete,
                                rows ->
                                        registers.stream()
                                                .allMatch(entry -> storeCopy(rows, entry)))
                        .reading(registers.stream().map(RegisterCopy::key).toList());
        Consumer<Boolean> onStored =
                isStored -> {
                    if (isStored) {
                        continueAfter(source, page.resumeAfter());
                        scheduleNextStep.accept(shard.budget().spend(bytes));
                    } else {
                        backOff(scheduleNextStep);
                    }
                };
        shard.engine()
                .updateRegisters(
                        partition,
                        update,
                        RegisterUpdateListener.of(onStored, () -> backOff(scheduleNextStep)));
    }

    private boolean storeCopy(RegisterRows rows, RegisterCopy entry) {
        return acceptors
                .update(rows, entry.key(), acceptor -> Optional.of(acceptor.handle(entry.copy())))
                .isPresent();
    }

    private void continueAfter(NodeId source, @Nullable Key lastKey) {
        failures = 0;
        if (lastKey == null) {
            sources.remove(source);
            sourcesNeeded--;
        } else {
            resumeKeys.put(source, lastKey);
        }
    }

    private void markComplete(LongConsumer scheduleNextStep) {
        RegisterRowUpdate<Optional<PartitionState>> update =
                RegisterRowUpdate.of(rows -> {
                    Optional<PartitionState> completedState =
                            Optional.ofNullable(acceptors.partitionState(rows.partitionRow()))
                                    .map(PartitionState::asComplete);
                    completedState.ifPresent(state -> StoredPartition.storeState(rows, state));
                    return completedState;
                });
        Consumer<Optional<PartitionState>> onDurable =
                completedState -> {
                    completedState.ifPresent(onComplete);
                    backOff(scheduleNextStep);
                };
        shard.engine()
                .updateRegisters(
                        partition,
                        update,
                        RegisterUpdateListener.of(onDurable, () -> backOff(scheduleNextStep)));
    }
}
