package coterie.features.strong;

import coterie.cluster.api.Failure;
import coterie.cluster.api.ListOutcome;
import coterie.cluster.api.ListRequest;
import coterie.cluster.api.RangeOutcome;
import coterie.cluster.api.RangeRequest;
import coterie.cluster.api.SnapshotOutcome;
import coterie.cluster.api.StrongOutcome;
import coterie.cluster.api.StrongRequest;
import coterie.cluster.api.TransactionOutcome;
import coterie.cluster.api.TransactionRequest;
import coterie.cluster.environment.Event;
import coterie.cluster.message.PeerReply;
import coterie.cluster.register.PartitionState;
import coterie.cluster.register.RegisterCodec;
import coterie.cluster.shard.CorruptKeys;
import coterie.cluster.shard.ExpiryLoop;
import coterie.cluster.shard.ShardContext;
import coterie.cluster.status.Lag;
import coterie.cluster.status.StrongStatus;
import coterie.features.scan.ListOperation;
import coterie.features.scan.ListPartitions;
import coterie.features.scan.ListRegisters;
import coterie.features.scan.RangeOperation;
import coterie.features.scan.ReadRange;
import coterie.features.strong.register.AcceptorRequest;
import coterie.features.strong.register.RegisterRequest;
import coterie.features.strong.replica.DiskIdAssignment;
import coterie.features.strong.replica.MaintenanceListener;
import coterie.features.strong.replica.StrongPlacement;
import coterie.features.strong.replica.StrongReplica;
import coterie.features.strong.transaction.TransactionEnvironment;
import coterie.features.strong.transaction.Transactions;
import coterie.replication.StrongKeyDamage;
import coterie.ring.Epoch;
import coterie.ring.Key;
import coterie.ring.NodeId;
import coterie.ring.PartitionId;
import coterie.storage.binary.Input;
import coterie.storage.binary.MalformedException;
import coterie.storage.row.Stamp;
import coterie.storage.version.Value;
import java.util.List;
import java.util.Optional;
import java.util.function.BiConsumer;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/**
 * The entry point for one shard's strong keys. It creates their components, and dispatches each
 * request to the responsible one.
 */
public final class StrongShard implements StrongKeyDamage {

    private final ShardContext shard;
    private final StrongReplica replica;
    private final Proposers proposers;
    private final StrongCoordinator coordinator;
    private final Transactions transactions;

    private final StrongListings listings;
    private final StrongScanSource scans;
    private final StrongPartitions partitions;
    private final RegisterPageServer pageServer;
    private final RegisterRepair repair;
    private final SweepScheduler sweeps;
    private final MissedVotes missedVotes;
    private final ExpiryLoop expiry;

    public StrongShard(ShardContext shard, List<PartitionId> partitionIds) {
        MaintenanceListener maintenance = new ShardMaintenance();
        this.shard = shard;
        this.replica = new StrongReplica(shard, maintenance);
        this.proposers = new Proposers(shard, replica);
        this.transactions =
                new Transactions(
                        new TransactionEnvironment(
                                shard.environment(),
                                shard.mailbox(),
                                shard::recordEvent,
                                shard.responseMemory(),
                                shard::executeTransactionStep),
                        proposers::nextVersion);
        this.coordinator = new StrongCoordinator(shard, proposers, transactions.cleanup());

        this.listings = new StrongListings(shard, maintenance, this::execute);
        this.scans = new StrongScanSource(shard, maintenance, this::execute);
        this.partitions = new StrongPartitions(shard, partitionIds, this::onPartitionReady);
        this.pageServer = new RegisterPageServer(shard, partitions, maintenance);
        this.repair = new RegisterRepair(shard, replica, proposers, transactions.cleanup());
        this.sweeps = new SweepScheduler(shard, partitionIds, partitions, repair);
        this.missedVotes = new MissedVotes(shard, repair, sweeps.staleReplicas());
        this.expiry =
                ExpiryLoop.forStrongKeys(shard, new RegisterExpiry(shard, repair, coordinator));
    }

    /** Executes a client's single-key request. */
    public void executeClientRequest(StrongRequest request, Consumer<StrongOutcome> listener) {
        if (shard.requestLimiter().admitOrReject(listener)) {
            Consumer<StrongOutcome> releasingListener =
                    shard.requestLimiter()
                            .releaseOnCompletion(
                                    request.isRead()
                                            ? listener
                                            : listener.andThen(this::countIfUnknown));
            execute(request, releasingListener);
        }
    }

    private void execute(StrongRequest request, Consumer<StrongOutcome> listener) {
        execute(
                request,
                listener,
                (remainingRequest, unresolved) ->
                        transactions.resumeBlockedRequest(remainingRequest, unresolved, listener));
    }

    private void execute(
            StrongRequest request,
            Consumer<StrongOutcome> listener,
            BiConsumer<StrongRequest, StrongOutcome.RawRegister> onIntent) {
        long deadline = shard.environment().nanos() + request.timeoutNanos();
        executeOnRegister(
                request,
                outcome -> {
                    if (outcome instanceof StrongOutcome.RawRegister unresolved) {
                        long remainingNanos = Math.max(0, deadline - shard.environment().nanos());
                        onIntent.accept(request.withTimeout(remainingNanos), unresolved);
                    } else {
                        listener.accept(outcome);
                    }
                });
    }

    private void countIfUnknown(StrongOutcome outcome) {
        if (outcome instanceof Failure.Contended
                || (outcome instanceof Failure.QuorumNotMet quorumNotMet
                        && quorumNotMet.outcome() == Failure.Outcome.UNKNOWN)) {
            shard.recordEvent(Event.STRONG_OUTCOME_UNKNOWN);
        }
    }

    /**
     * Executes a request that has already passed a shard's admission control. Does not resolve
     * intents.
     */
    public void executeOnRegister(StrongRequest request, Consumer<StrongOutcome> listener) {
        shard.awaitStrongReplicaCount(
                request.timeoutNanos(),
                listener,
                remainingNanos ->
                        coordinator.execute(request.withTimeout(remainingNanos), listener));
    }

    /**
     * Reads a key once a quorum has reached the ballot that the stamp encodes. If a transaction
     * holds the key, waits for its decision.
     */
    public void readAtLeast(
            Key key, Stamp stamp, long timeoutNanos, Consumer<StrongOutcome> listener) {
        long deadline = shard.environment().nanos() + timeoutNanos;
        Consumer<@Nullable Failure> read =
                failure -> {
                    long remainingNanos = Math.max(1, deadline - shard.environment().nanos());
                    if (failure != null) {
                        listener.accept(failure);
                    } else if (shard.requestLimiter().admitOrReject(listener)) {
                        Consumer<StrongOutcome> releasingListener =
                                shard.requestLimiter().releaseOnCompletion(listener);
                        execute(
                                new StrongRequest(
                                        key, StrongRequest.Read.READ, null, remainingNanos),
                                releasingListener,
                                (remainingRequest, unresolved) ->
                                        transactions.readAfterDecision(
                                                remainingRequest, unresolved, releasingListener));
                    }
                };
        shard.awaitStrongReplicaCount(
                timeoutNanos,
                listener,
                remainingNanos ->
                        new BallotBarrier(shard, replica, proposers, key, stamp)
                                .start(remainingNanos, read));
    }

    /** Whether this node is a trusted replica of the partition that has lost none of its votes. */
    public boolean isCompleteReplicaOf(PartitionId partition) {
        PartitionState state = partitions.state(partition);
        return state != null && state.isComplete() && StrongPlacement.canParticipate(shard);
    }

    /** Coordinates a client's transaction. */
    public void transact(TransactionRequest request, Consumer<TransactionOutcome> listener) {
        if (shard.requestLimiter().admitOrReject(listener)) {
            transactions.transact(request, shard.requestLimiter().releaseOnCompletion(listener));
        }
    }

    /** Reads a consistent snapshot of several keys. */
    public void readSnapshot(
            List<Key> keys, long timeoutNanos, Consumer<SnapshotOutcome> listener) {
        if (shard.requestLimiter().admitOrReject(listener)) {
            transactions.snapshot(
                    keys, timeoutNanos, shard.requestLimiter().releaseOnCompletion(listener));
        }
    }

    /** Lists a bucket's keys. */
    public void list(ListRequest request, Consumer<ListOutcome> listener) {
        if (shard.requestLimiter().admitOrReject(listener)) {
            Consumer<ListOutcome> onDone = shard.requestLimiter().releaseOnCompletion(listener);
            shard.awaitStrongReplicaCount(
                    request.timeoutNanos(),
                    onDone,
                    nanos ->
                            new ListOperation(shard, request.withTimeout(nanos), scans, onDone)
                                    .start());
        }
    }

    /** Reads a range of keys in one of this shard's partitions. */
    public void readRange(RangeRequest request, Consumer<RangeOutcome> listener) {
        if (shard.requestLimiter().admitOrReject(listener)) {
            Consumer<RangeOutcome> onDone = shard.requestLimiter().releaseOnCompletion(listener);
            shard.awaitStrongReplicaCount(
                    request.timeoutNanos(),
                    onDone,
                    nanos ->
                            new RangeOperation(shard, request.withTimeout(nanos), scans, onDone)
                                    .start());
        }
    }

    /** Serves one page of a range read. */
    public void serve(NodeId from, ReadRange request) {
        shard.budget().recordPeerRequest();
        scans.serve(request, reply -> shard.reply(from, reply));
    }

    /** Serves a listing of several partitions. */
    public void serve(NodeId from, ListPartitions request, int shardCount) {
        listings.serve(request, shardCount, reply -> shard.reply(from, reply));
    }

    /** Serves a listing of one partition, without runs of deleted keys. */
    public void serve(NodeId from, ListRegisters request) {
        listings.serve(request, reply -> shard.reply(from, reply));
    }

    /** Serves another node's request. */
    public void serve(NodeId from, RegisterRequest<?> request) {
        Consumer<PeerReply> onReply = reply -> shard.reply(from, reply);
        switch (request) {
            case RegisterRequest.AcceptorCall acceptorCall -> {
                shard.budget().recordPeerRequest();
                if (acceptorCall.request() instanceof AcceptorRequest.Accept accept) {
                    proposers.onCompetingAccept(acceptorCall.key(), accept);
                }
                replica.serve(acceptorCall, onReply);
            }
            case RegisterRequest.Propose propose ->
                    coordinator.onForwardedRequest(from, propose, onReply);
            case RegisterRequest.Fetch fetch -> pageServer.fetch(fetch, onReply);
            case RegisterRequest.Compare compare -> {
                if (pageServer.checkComplete(compare, compare.partition(), onReply)) {
                    sweeps.staleReplicas().onCompareRequest(from, compare);
                    pageServer.compare(compare, onReply);
                }
            }
            case RegisterRequest.TreeNode node -> {
                if (pageServer.checkComplete(node, node.partition(), onReply)) {
                    boolean isBehind = sweeps.staleReplicas().isCatchingUp(node.partition(), from);
                    sweeps.trees().serve(node, isBehind, onReply);
                }
            }
            case RegisterRequest.Segments segments -> {
                if (pageServer.checkComplete(segments, segments.partition(), onReply)) {
                    sweeps.trees().serve(segments, onReply);
                }
            }
        }
    }

    /**
     * Reads the partitions' disk ids, after assigning a new one to some. Those take part in no
     * quorum until it is in the cluster metadata.
     *
     * @param onDurable receives each partition's durable id, or empty if it has lost its row
     */
    public void assignDiskId(
            long id, DiskIdAssignment assignment, Consumer<List<Optional<Long>>> onDurable) {
        partitions.assignDiskId(id, assignment, onDurable);
    }

    /**
     * Lets the partitions that had no row at the last {@link #assignDiskId} catch up.
     *
     * @param epoch must have begun since then, so that it voids their lost promises
     */
    public void replaceLostRows(long diskId, Epoch epoch) {
        partitions.replaceLostRows(diskId, epoch);
    }

    /** Advances the partitions to the epoch that the node knows at start-up. */
    public void start() {
        partitions.onRingChanged();
        expiry.start();
    }

    public void onRingChanged() {
        partitions.onRingChanged();
        sweeps.onRingChanged();
    }

    /** Called when the cluster metadata changes without a new epoch. */
    public void onMetadataChanged() {
        partitions.onMetadataChanged();
    }

    /** Schedules a sweep, because the member may have missed votes. */
    public void onMemberReachable(NodeId member) {
        sweeps.onMemberReachable(member);
    }

    /** Reports the replicas that may lack strong writes. */
    public void reportLag(Consumer<Lag> lags) {
        missedVotes.report(lags);
        sweeps.staleReplicas().report(lags);
        if (partitions.pendingCount() > 0) {
            lags.accept(Lag.ofNanos(shard.self(), Lag.Kind.STRONG, 0));
        }
    }

    /** Schedules a sweep of a register that has failed its checksum. */
    @Override
    public void repairCorruptRegister(Key key) {
        sweeps.markDirty(shard.rings().partitionOf(key), key);
        sweeps.scheduleRound();
    }

    /** Called at the start of each anti-entropy round. */
    public void startRepairRound() {
        sweeps.startRound();
    }

    /**
     * Counts the keys and partitions that wait for a quorum, a repair or a catch-up. Thread-safe.
     */
    @Override
    public StrongStatus status() {
        return new StrongStatus(
                proposers.waitingKeyCount(),
                sweeps.unrepairedKeyCount(),
                partitions.pendingCount(),
                partitions.unrecoverableCount());
    }

    /** See {@link ExpiryLoop#overdueMillis}. */
    public long overdueExpiryMillis() {
        return expiry.overdueMillis();
    }

    /** See {@link WaitingTombstones#overdueMillis}. */
    public long overdueTombstoneMillis() {
        return sweeps.waitingTombstones().overdueMillis();
    }

    /** See {@link WaitingTombstones#count}. */
    public long waitingTombstones() {
        return sweeps.waitingTombstones().count();
    }

    private void onPartitionReady(PartitionId partition) {
        sweeps.onPartitionReady(partition);
    }

    private final class ShardMaintenance implements MaintenanceListener {

        @Override
        public void onRegisterChanged(PartitionId partition, Key key, boolean isSettled) {
            sweeps.onRegisterChanged(partition, key, isSettled);
        }

        @Override
        public void onTombstoneStored(PartitionId partition, long dueMillis) {
            sweeps.waitingTombstones().add(partition, 1, dueMillis);
        }

        @Override
        public void onVoteMissed(Key key, NodeId replica, long sentAtNanos) {
            missedVotes.add(key, replica, sentAtNanos);
        }

        @Override
        public void scheduleRepair(Key key) {
            sweeps.markDirty(shard.rings().partitionOf(key), key);
            repair.schedule(key);
        }

        @Override
        public void checkPartitionRow(PartitionId partition) {
            partitions.checkPartitionRow(partition);
        }
    }

    /** The expiry of a register row's content, which a salvage may not have been able to verify. */
    public static long expiryOfRegister(byte[] content) {
        try {
            Input in = new Input(content);
            in.skip(Long.BYTES);
            return RegisterCodec.decodeRegister(in).state().expiresAtMillis();
        } catch (MalformedException _) {
            return Value.NEVER;
        }
    }

    /** The corrupt registers that only an accepted loss makes available again. */
    @Override
    public CorruptKeys lostRegisters() {
        return repair.lost();
    }
}
