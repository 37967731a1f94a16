package coterie.replication.strong;

import coterie.replication.api.Failure;
import coterie.replication.api.ListOutcome;
import coterie.replication.api.ListRequest;
import coterie.replication.api.RangeOutcome;
import coterie.replication.api.RangeRequest;
import coterie.replication.api.SnapshotOutcome;
import coterie.replication.api.StrongOutcome;
import coterie.replication.api.StrongRequest;
import coterie.replication.api.StrongStatus;
import coterie.replication.api.TransactionOutcome;
import coterie.replication.api.TransactionRequest;
import coterie.replication.quorum.ListOperation;
import coterie.replication.quorum.RangeOperation;
import coterie.replication.shard.Event;
import coterie.replication.shard.ExpiryLoop;
import coterie.replication.shard.ShardContext;
import coterie.replication.strong.register.AcceptorRequest;
import coterie.replication.strong.register.PartitionState;
import coterie.replication.strong.transaction.TransactionEnvironment;
import coterie.replication.strong.transaction.Transactions;
import coterie.replication.transport.message.PeerReply;
import coterie.replication.transport.message.PeerRequest.ReadRange;
import coterie.replication.transport.message.RegisterRequest;
import coterie.ring.Key;
import coterie.ring.NodeId;
import coterie.ring.PartitionId;
import coterie.storage.Stamp;
import java.util.List;
import java.util.Set;
import java.util.function.BiConsumer;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/**
 * The entry point for one shard's strong keys. It creates their roles, and dispatches each request
 * to its role.
 */
public final class StrongShard {

    private final ShardContext shard;
    private final StrongReplica replica;
    private final Proposers proposers;
    private final StrongCoordinator coordinator;
    private final Transactions transactions;
    private final StrongListing listing;
    private final StrongRange ranges;
    private final StrongPartitions partitions;
    private final RegisterSource source;
    private final RegisterRepair repair;
    private final SweepScheduler sweeps;
    private final ExpiryLoop expiry;

    /**
     * @param all the partitions of the shard
     */
    public StrongShard(ShardContext shard, List<PartitionId> all) {
        MaintenanceListener upkeep = new OwnUpkeep();
        this.shard = shard;
        this.replica = new StrongReplica(shard, upkeep);
        this.proposers = new Proposers(shard, replica);
        this.transactions =
                new Transactions(
                        new TransactionEnvironment(
                                shard.environment(), shard::happened, shard::step),
                        proposers::nextVersion);
        this.coordinator = new StrongCoordinator(shard, proposers, transactions.cleanup());
        this.listing = new StrongListing(shard, upkeep, this::carryOut);
        this.ranges = new StrongRange(shard, listing);
        this.partitions = new StrongPartitions(shard, all, this::ready);
        this.source = new RegisterSource(shard, partitions, upkeep);
        this.repair = new RegisterRepair(shard, replica, proposers, transactions.cleanup());
        this.sweeps = new SweepScheduler(shard, all, partitions, repair);
        this.expiry = new ExpiryLoop(shard, true, new RegisterExpiry(shard, repair, this::step));
    }

    /** Carries out a client's request to one key. */
    public void request(StrongRequest request, Consumer<StrongOutcome> listener) {
        if (shard.inFlight().admit(listener)) {
            Consumer<StrongOutcome> client =
                    shard.inFlight()
                            .counted(
                                    request.isRead()
                                            ? listener
                                            : listener.andThen(this::countIfUnknown));
            carryOut(request, client);
        }
    }

    private void carryOut(StrongRequest request, Consumer<StrongOutcome> listener) {
        carryOut(request, listener, (rest, held) -> transactions.resume(rest, held, listener));
    }

    private void carryOut(
            StrongRequest request,
            Consumer<StrongOutcome> listener,
            BiConsumer<StrongRequest, StrongOutcome.Unresolved> onIntent) {
        long deadline = shard.environment().nanos() + request.timeoutNanos();
        step(
                request,
                outcome -> {
                    if (outcome instanceof StrongOutcome.Unresolved held) {
                        long left = Math.max(0, deadline - shard.environment().nanos());
                        onIntent.accept(request.within(left), held);
                    } else {
                        listener.accept(outcome);
                    }
                });
    }

    private void countIfUnknown(StrongOutcome outcome) {
        if (outcome instanceof Failure.Contended
                || (outcome instanceof Failure.QuorumNotMet missed
                        && missed.outcome() == Failure.Outcome.UNKNOWN)) {
            shard.happened(Event.STRONG_OUTCOME_UNKNOWN);
        }
    }

    /** Asks one register, for a request that some shard has admitted already. */
    public void step(StrongRequest request, Consumer<StrongOutcome> listener) {
        shard.awaitCopies(
                request.timeoutNanos(),
                listener,
                left -> coordinator.request(request.within(left), listener));
    }

    /**
     * Reads a key in a state whose ballot is at least the one of this stamp, and whose transaction,
     * if any, is decided.
     */
    public void readSettled(
            Key key, Stamp stamp, long timeoutNanos, Consumer<StrongOutcome> listener) {
        long deadline = shard.environment().nanos() + timeoutNanos;
        Consumer<@Nullable Failure> read =
                failure -> {
                    long left = Math.max(1, deadline - shard.environment().nanos());
                    if (failure != null) {
                        listener.accept(failure);
                    } else if (shard.inFlight().admit(listener)) {
                        Consumer<StrongOutcome> client = shard.inFlight().counted(listener);
                        carryOut(
                                new StrongRequest(key, StrongRequest.Read.READ, null, left),
                                client,
                                (rest, held) -> transactions.readDecided(rest, held, client));
                    }
                };
        shard.awaitCopies(
                timeoutNanos,
                listener,
                left -> new Settlement(shard, replica, proposers, key, stamp).start(left, read));
    }

    /** Whether this node knows all its votes in the partition. */
    public boolean isWhole(PartitionId partition) {
        PartitionState state = partitions.state(partition);
        return state != null && state.whole() && StrongPlacement.mayTakePart(shard);
    }

    /** Coordinates a client's transaction. */
    public void transact(TransactionRequest request, Consumer<TransactionOutcome> listener) {
        if (shard.inFlight().admit(listener)) {
            transactions.transact(request, shard.inFlight().counted(listener));
        }
    }

    /** Reads several keys at one moment. */
    public void snapshot(List<Key> keys, long timeoutNanos, Consumer<SnapshotOutcome> listener) {
        if (shard.inFlight().admit(listener)) {
            transactions.snapshot(keys, timeoutNanos, shard.inFlight().counted(listener));
        }
    }

    /** Lists a bucket's keys. */
    public void list(ListRequest request, Consumer<ListOutcome> listener) {
        if (shard.inFlight().admit(listener)) {
            Consumer<ListOutcome> client = shard.inFlight().counted(listener);
            shard.awaitCopies(
                    request.timeoutNanos(),
                    client,
                    left -> {
                        ListRequest rest =
                                new ListRequest(
                                        request.bucket(),
                                        request.prefix(),
                                        request.after(),
                                        request.limit(),
                                        left);
                        new ListOperation<>(shard, rest, listing, client).start();
                    });
        }
    }

    /** Reads a range of keys in one of this shard's partitions. */
    public void range(RangeRequest request, Consumer<RangeOutcome> listener) {
        if (shard.inFlight().admit(listener)) {
            Consumer<RangeOutcome> client = shard.inFlight().counted(listener);
            shard.awaitCopies(
                    request.timeoutNanos(),
                    client,
                    left ->
                            new RangeOperation(shard, request.within(left), ranges, client)
                                    .start());
        }
    }

    /** Serves one page of a range read. */
    public void serve(NodeId from, ReadRange request) {
        shard.budget().servedPeer();
        ranges.answer(request, reply -> shard.reply(from, reply));
    }

    /** Serves another node's request. */
    public void serve(NodeId from, RegisterRequest<?> request) {
        Consumer<PeerReply> answer = reply -> shard.reply(from, reply);
        switch (request) {
            case RegisterRequest.Ask ask -> {
                shard.budget().servedPeer();
                if (ask.request() instanceof AcceptorRequest.Accept accept) {
                    proposers.observe(ask.key(), accept);
                }
                replica.answer(ask, answer);
            }
            case RegisterRequest.Propose propose -> coordinator.handedOver(from, propose, answer);
            case RegisterRequest.ListRegisters list -> listing.answer(list, answer);
            case RegisterRequest.Fetch fetch -> source.fetch(fetch, answer);
            case RegisterRequest.Compare compare -> source.compare(compare, answer);
        }
    }

    /**
     * Gives the partitions the id of the disk on which they are, those that have none or all.
     *
     * @param isAnother whether the node is to forget what it has promised on the present one: it
     *     takes part in nothing then until the cluster knows of the new id
     * @param durable hears which ids the partitions have, once the disk knows them
     */
    public void takeDisk(long id, boolean isAnother, Consumer<Set<Long>> durable) {
        partitions.takeDisk(id, isAnother, durable);
    }

    /** Comes to the epoch that the node knows at its start. */
    public void start() {
        partitions.ringChanged();
        expiry.startIfSupported();
    }

    /** The shard goes by another epoch. */
    public void ringChanged() {
        partitions.ringChanged();
        sweeps.ringChanged();
        expiry.startIfSupported();
    }

    /** The cluster has agreed on something within the epoch. */
    public void agreed() {
        partitions.agreed();
        expiry.startIfSupported();
    }

    /** A member that may have missed votes is in reach again. */
    public void back() {

        sweeps.soon();
    }

    /** A round of anti-entropy begins. */
    public void startRound() {
        sweeps.startRound();
    }

    /** What its keys wait for; from any thread. */
    public StrongStatus status() {
        return new StrongStatus(
                proposers.waitingKeys(),
                sweeps.unrepairedKeys(),
                partitions.left(),
                partitions.lost());
    }

    /** See {@link ExpiryLoop#overdueMillis}. */
    public long overdueExpiryMillis() {
        return expiry.overdueMillis();
    }

    private void ready(PartitionId partition) {
        sweeps.changed(partition);
        sweeps.soon();
    }

    private final class OwnUpkeep implements MaintenanceListener {

        @Override
        public void changed(PartitionId partition, Key key) {
            sweeps.changed(partition, key);
        }

        @Override
        public void repair(Key key) {
            changed(shard.rings().partitionOf(key), key);
            repair.soon(key);
        }

        @Override
        public void checkOwnCell(PartitionId partition) {
            partitions.checkOwnCell(partition);
        }
    }
}
