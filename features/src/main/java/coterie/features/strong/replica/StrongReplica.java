package coterie.features.strong.replica;

import coterie.cluster.message.PeerReply;
import coterie.cluster.message.PeerReply.Reason;
import coterie.cluster.message.PeerRequest;
import coterie.cluster.register.Ballot;
import coterie.cluster.register.PartitionState;
import coterie.cluster.register.RegisterState;
import coterie.cluster.register.Version;
import coterie.cluster.shard.ShardContext;
import coterie.features.strong.lock.LockName;
import coterie.features.strong.lock.LockVersionTimes;
import coterie.features.strong.register.Acceptor;
import coterie.features.strong.register.AcceptorReply;
import coterie.features.strong.register.AcceptorRequest;
import coterie.features.strong.register.RegisterReply;
import coterie.features.strong.register.RegisterRequest;
import coterie.features.strong.register.VolatilePromises;
import coterie.features.strong.transaction.TransactionCleanup;
import coterie.ring.Key;
import coterie.ring.PartitionId;
import coterie.storage.RegisterRowUpdate;
import coterie.storage.RegisterUpdateListener;
import coterie.storage.row.RegisterRow;
import coterie.storage.row.RegisterRows;
import coterie.storage.scan.TableScan;
import coterie.storage.update.UpdateOutcome;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.function.Consumer;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;

/**
 * Stores this node's registers for one shard's keys, and serves proposers' requests for them.
 *
 * <p>It serves only requests of its own epoch. A proposer with an older ring could otherwise choose
 * a value without the knowledge of those with the newer ring.
 */
public final class StrongReplica {

    /** A promise that is not followed by a vote stays in memory until this limit is reached. */
    public static final int MAX_VOLATILE_PROMISES = 4_096;

    private final ShardContext shard;
    private final MaintenanceListener maintenance;
    private final LockVersionTimes lockVersionTimes = new LockVersionTimes();
    private final VolatilePromises promises = new VolatilePromises();

    /** By key, the number of changes that storage has yet to complete. */
    private final Map<Key, Integer> pendingUpdates = new HashMap<>();

    /** A vote whose commit failed can still appear after a crash, until another commit succeeds. */
    private boolean hasUncertainCommit;

    /**
     * While the disk is full, promises go to storage. A write then fails in phase 1, and the client
     * knows that nothing was written.
     */
    private boolean isDiskFull;

    public StrongReplica(ShardContext shard, MaintenanceListener maintenance) {
        this.shard = shard;
        this.maintenance = maintenance;
    }

    public MaintenanceListener maintenance() {
        return maintenance;
    }

    /**
     * Replies with {@link RegisterReply.AcceptorResponse} or a rejection. A promise or vote in the
     * reply survives a crash.
     */
    public void serve(RegisterRequest.AcceptorCall request, Consumer<PeerReply> listener) {
        PeerReply rejection = rejectionIfNotReady(shard, request);
        if (rejection != null) {
            listener.accept(rejection);
        } else if (request.request() instanceof AcceptorRequest.Read
                || request.request() instanceof AcceptorRequest.CheckTombstone) {
            shard.engine()
                    .readRegister(
                            request.key(),
                            (partitionRow, keyRow) ->
                                    listener.accept(
                                            toPeerReply(
                                                    request, read(request, partitionRow, keyRow))));
        } else if (!promises.hasStartupCeiling(shard.rings().partitionOf(request.key()))) {
            shard.engine()
                    .readRegister(
                            request.key(),
                            (partitionRow, _) ->
                                    recordCeilingAndServe(request, partitionRow, listener));
        } else if (request.request() instanceof AcceptorRequest.Prepare(Ballot ballot)) {
            promise(request, ballot, listener);
        } else if (request.request() instanceof AcceptorRequest.Accept accept
                && accept.state().valueBytes() > 0) {
            vote(request, accept.state().valueBytes(), listener);
        } else {
            applyDurably(request, 0, true, listener);
        }
    }

    private void recordCeilingAndServe(
            RegisterRequest.AcceptorCall request,
            RegisterRow partitionRow,
            Consumer<PeerReply> listener) {
        if (partitionRow instanceof RegisterRow.Corrupt) {
            listener.accept(toPeerReply(request, Optional.empty()));
            return;
        }
        StoredPartition stored = StoredPartition.decode(partitionRow);
        PartitionState state = stored == null ? null : stored.state();
        promises.recordStartupCeiling(
                shard.rings().partitionOf(request.key()),
                state == null ? Ballot.NONE : state.promiseCeiling());
        serve(request, listener);
    }

    /** Rejects a request that would break an in-memory promise, and returns whether it did. */
    private boolean rejectIfBelowPromise(
            RegisterRequest.AcceptorCall request, Consumer<PeerReply> listener) {
        promises.advanceToEpoch(request.epoch().value());
        AcceptorReply rejection =
                promises.rejectionOf(
                        shard.rings().partitionOf(request.key()), request.key(), request.request());
        if (rejection != null) {
            listener.accept(toPeerReply(request, Optional.of(rejection)));
        }
        return rejection != null;
    }

    /**
     * A promise must report any vote in a lower ballot. If no update of the key is in progress, a
     * read is enough, because later votes in lower ballots are rejected. Otherwise the promise is
     * queued behind the updates.
     */
    private void promise(
            RegisterRequest.AcceptorCall request, Ballot ballot, Consumer<PeerReply> listener) {
        if (rejectIfBelowPromise(request, listener)) {
            return;
        }
        boolean isVolatile =
                !hasUncertainCommit
                        && !isDiskFull
                        && !pendingUpdates.containsKey(request.key())
                        && checkCapacityOrStoreOldestPromise(request);
        if (isVolatile) {
            promises.add(request.key(), ballot);
        }
        shard.engine()
                .readRegister(
                        request.key(),
                        (partitionRow, keyRow) -> {
                            StoredAcceptors acceptors = StoredAcceptors.forCurrentEpoch(shard);
                            PartitionState partition =
                                    isVolatile ? acceptors.partitionState(partitionRow) : null;
                            Acceptor acceptor =
                                    partition != null
                                                    && VolatilePromises.canPromiseInMemory(
                                                            ballot, partition)
                                            ? acceptors.load(partition, keyRow)
                                            : null;
                            if (acceptor != null && !StoredAcceptors.isCorrupt(keyRow, acceptor)) {
                                AcceptorReply reply = acceptor.handle(request.request());
                                listener.accept(toPeerReply(request, Optional.of(reply)));
                            } else {
                                storePromise(request, keyRow, listener);
                            }
                        });
    }

    /**
     * Returns whether another promise fits in memory. If not, starts storing the oldest promise to
     * free capacity for the next request.
     */
    private boolean checkCapacityOrStoreOldestPromise(RegisterRequest.AcceptorCall request) {
        if (promises.size() < shard.scaleToShardMemory(MAX_VOLATILE_PROMISES)) {
            return true;
        }
        Map.Entry<Key, Ballot> oldest = promises.requeueOldest();
        RegisterRequest.AcceptorCall oldestPrepare =
                new RegisterRequest.AcceptorCall(
                        0,
                        request.epoch(),
                        oldest.getKey(),
                        new AcceptorRequest.Prepare(oldest.getValue()),
                        request.timeoutMillis());
        shard.engine()
                .readRegister(
                        oldestPrepare.key(),
                        (_, keyRow) -> storePromise(oldestPrepare, keyRow, _ -> {}));
        return false;
    }

    /**
     * A promise rewrites the entire row. For an existing key it may use the disk reserve, because a
     * delete on a full disk needs a promise first.
     */
    private void storePromise(
            RegisterRequest.AcceptorCall request,
            RegisterRow keyRow,
            Consumer<PeerReply> listener) {
        applyDurably(
                request, keyRow.sizeBytes(), !(keyRow instanceof RegisterRow.Missing), listener);
    }

    /**
     * Stores a vote. A vote that finishes a transaction may use the reserved space of a full disk,
     * because the transaction's keys cannot be deleted until it has finished.
     */
    private void vote(
            RegisterRequest.AcceptorCall request, int bytes, Consumer<PeerReply> listener) {
        applyDurably(
                request,
                bytes,
                false,
                reply -> {
                    if (reply instanceof PeerReply.Refused rejected
                            && rejected.reason() == Reason.FULL) {
                        voteUsingDiskReserve(request, bytes, reply, listener);
                    } else {
                        listener.accept(reply);
                    }
                });
    }

    private void voteUsingDiskReserve(
            RegisterRequest.AcceptorCall request,
            int bytes,
            PeerReply rejection,
            Consumer<PeerReply> listener) {
        shard.engine()
                .readRegister(
                        request.key(),
                        (_, keyRow) -> {
                            StoredRegister stored = StoredRegister.decode(keyRow);
                            RegisterState state = stored == null ? null : stored.register().state();
                            if (state != null
                                    && TransactionCleanup.isUnfinished(request.key(), state)
                                    && bytes <= state.valueBytes()) {
                                applyDurably(request, bytes, true, listener);
                            } else {
                                listener.accept(rejection);
                            }
                        });
    }

    /**
     * Returns null if the request may be served. The ring can change during a storage operation, so
     * call this both before and after.
     */
    public static @Nullable PeerReply rejectionIfNotReady(
            ShardContext shard, PeerRequest<?> request) {
        if (!request.epoch().equals(shard.epoch())) {
            return shard.rejection(request, Reason.OTHER_EPOCH);
        }
        return StrongPlacement.canParticipate(shard)
                ? null
                : shard.rejection(request, Reason.NOT_READY);
    }

    /** Runs a scan, whose result counts only if the replica is ready both before and after it. */
    public static <P> void scanIfReady(
            ShardContext shard,
            PeerRequest<?> request,
            TableScan<P> scan,
            Consumer<PeerReply> onRejected,
            Consumer<P> onResult) {
        PeerReply rejection = rejectionIfNotReady(shard, request);
        if (rejection != null) {
            onRejected.accept(rejection);
            return;
        }
        Consumer<@Nullable P> onScanned =
                result -> {
                    PeerReply laterRejection = rejectionIfNotReady(shard, request);
                    if (laterRejection != null) {
                        onRejected.accept(laterRejection);
                    } else if (result == null) {
                        onRejected.accept(shard.rejection(request, Reason.OVERLOADED));
                    } else {
                        onResult.accept(result);
                    }
                };
        shard.engine().scan(scan, onScanned);
    }

    private Optional<AcceptorReply> read(
            RegisterRequest.AcceptorCall request, RegisterRow partitionRow, RegisterRow keyRow) {
        StoredAcceptors acceptors = StoredAcceptors.forCurrentEpoch(shard);
        PartitionState partition = acceptors.partitionState(partitionRow);
        if (partition == null) {
            return Optional.empty();
        }
        AcceptorReply reply = acceptors.load(partition, keyRow).handle(request.request());
        if (reply instanceof AcceptorReply.Confirmation(boolean holdsTombstone) && holdsTombstone) {
            StoredRegister tombstone = StoredRegister.decode(keyRow);
            return Optional.of(
                    new AcceptorReply.Confirmation(
                            tombstone != null
                                    && tombstone.isOldEnoughToPurge(shard)
                                    && tombstone.remainingRetentionMillis(shard, request.key())
                                            == 0));
        }
        // A repair reads without values, and therefore does not trigger another repair here.
        if (request.request() == AcceptorRequest.Read.READ
                && reply instanceof AcceptorReply.CurrentState stateReply
                && !stateReply.voted()
                && partition.isComplete()) {
            maintenance.scheduleRepair(request.key());
        }
        return Optional.of(reply);
    }

    private void applyDurably(
            RegisterRequest.AcceptorCall request,
            long bytes,
            boolean mayUseReserve,
            Consumer<PeerReply> listener) {
        PeerReply rejection = rejectionIfNotReady(shard, request);
        if (rejection != null) {
            listener.accept(rejection);
            return;
        }
        if (request.request() instanceof AcceptorRequest.Accept
                && rejectIfBelowPromise(request, listener)) {
            return;
        }
        pendingUpdates.merge(request.key(), 1, Integer::sum);
        long deadline = shard.environment().nanos() + request.timeoutMillis() * 1_000_000L;
        PartitionId partition = shard.rings().partitionOf(request.key());
        RegisterUpdateListener<Optional<AcceptorReply>> storageListener =
                new RegisterUpdateListener<>() {
                    @Override
                    public boolean isCallerWaiting() {
                        return shard.environment().nanos() - deadline < 0;
                    }

                    @Override
                    public void onDurable(Optional<AcceptorReply> reply) {
                        onUpdateFinished(request.key());
                        if (reply.isPresent()) {
                            promises.onStored(request.key(), request.request());
                            hasUncertainCommit &=
                                    !(reply.get() instanceof AcceptorReply.CurrentState);
                            isDiskFull &= mayUseReserve;
                        }
                        onStored(partition, request, reply);
                        listener.accept(toPeerReply(request, reply));
                    }

                    @Override
                    public void onFailed(UpdateOutcome outcome) {
                        onUpdateFinished(request.key());
                        hasUncertainCommit |= outcome instanceof UpdateOutcome.Failed;
                        isDiskFull |= Reason.of(outcome) == Reason.FULL;
                        listener.accept(shard.rejection(request, Reason.of(outcome)));
                    }
                };
        shard.engine()
                .updateRegisters(
                        partition,
                        new RegisterRowUpdate<>(
                                newUpdate(request.key(), request.request()),
                                bytes,
                                mayUseReserve,
                                List.of(request.key()),
                                request.request() instanceof AcceptorRequest.PurgeTombstone),
                        storageListener);
    }

    private void onStored(
            PartitionId partition,
            RegisterRequest.AcceptorCall request,
            Optional<AcceptorReply> reply) {
        RegisterState voted =
                request.request() instanceof AcceptorRequest.Accept accept
                                && reply.orElse(null) instanceof AcceptorReply.Voted
                        ? accept.state()
                        : null;
        maintenance.onRegisterChanged(
                partition,
                request.key(),
                voted != null
                        && !voted.isPurgeable()
                        && !TransactionCleanup.isUnfinished(request.key(), voted));
        if (voted != null && voted.isPurgeable()) {
            maintenance.onTombstoneStored(
                    partition,
                    shard.environment().wallMillis()
                            + StoredRegister.retentionMillis(shard, request.key(), voted));
        }
    }

    private void onUpdateFinished(Key key) {
        pendingUpdates.computeIfPresent(key, (_, count) -> count == 1 ? null : count - 1);
    }

    /**
     * Outside a ring change, an incomplete replica makes no promise for a key without a current
     * register. The promise would count in no quorum, and could overwrite an old register from
     * which an operator may have to salvage the key.
     */
    private Function<RegisterRows, Optional<AcceptorReply>> newUpdate(
            Key key, AcceptorRequest query) {
        StoredAcceptors acceptors = StoredAcceptors.forCurrentEpoch(shard);
        boolean requiresComplete =
                query instanceof AcceptorRequest.Prepare && acceptors.isRingSettled();
        Function<Acceptor, Optional<AcceptorReply>> step =
                acceptor ->
                        requiresComplete
                                        && acceptor.register() == null
                                        && !acceptor.partition().isComplete()
                                ? Optional.empty()
                                : Optional.of(acceptor.handle(query));
        return rows -> acceptors.update(rows, key, step);
    }

    private PeerReply toPeerReply(
            RegisterRequest.AcceptorCall request, Optional<AcceptorReply> reply) {
        PeerReply rejection = rejectionIfNotReady(shard, request);
        if (rejection != null) {
            return rejection;
        }
        if (reply.isEmpty()) {
            maintenance.checkPartitionRow(shard.rings().partitionOf(request.key()));
            return new PeerReply.Refused(request.id(), request.epoch(), Reason.NOT_READY);
        }
        long ageNanos =
                LockName.isLock(request.key()) ? lockVersionAgeNanos(request, reply.get()) : 0;
        return new RegisterReply.AcceptorResponse(
                request.id(), request.epoch(), reply.get(), ageNanos);
    }

    /**
     * Returns how long this replica has held the lock's version, in nanoseconds, so that any node
     * can expire the lock.
     */
    private long lockVersionAgeNanos(RegisterRequest.AcceptorCall request, AcceptorReply reply) {
        Version version =
                switch (reply) {
                    case AcceptorReply.CurrentState stateReply -> stateReply.state().version();
                    case AcceptorReply.Voted _
                            when request.request() instanceof AcceptorRequest.Accept accept ->
                            accept.state().version();
                    default -> null;
                };
        long now = shard.environment().nanos();
        return version == null ? 0 : now - lockVersionTimes.observe(request.key(), version, now);
    }
}
