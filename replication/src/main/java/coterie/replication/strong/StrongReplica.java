package coterie.replication.strong;

import coterie.replication.membership.metadata.ClusterVersion;
import coterie.replication.shard.ShardContext;
import coterie.replication.strong.lock.LockName;
import coterie.replication.strong.lock.LockVersionTimes;
import coterie.replication.strong.register.Acceptor;
import coterie.replication.strong.register.AcceptorReply;
import coterie.replication.strong.register.AcceptorRequest;
import coterie.replication.strong.register.Ballot;
import coterie.replication.strong.register.PartitionState;
import coterie.replication.strong.register.RegisterState;
import coterie.replication.strong.register.Version;
import coterie.replication.strong.register.VolatilePromises;
import coterie.replication.strong.transaction.TransactionCleanup;
import coterie.replication.transport.message.PeerReply;
import coterie.replication.transport.message.PeerReply.Reason;
import coterie.replication.transport.message.PeerRequest;
import coterie.replication.transport.message.RegisterReply;
import coterie.replication.transport.message.RegisterRequest;
import coterie.ring.Key;
import coterie.ring.PartitionId;
import coterie.storage.Cell;
import coterie.storage.CellListener;
import coterie.storage.CellUpdate;
import coterie.storage.Cells;
import coterie.storage.UpdateOutcome;
import java.util.HashMap;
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
final class StrongReplica {

    /** A promise that no vote follows stays in memory until there are so many. */
    static final int MAX_VOLATILE_PROMISES = 4_096;

    private final ShardContext shard;
    private final MaintenanceListener upkeep;
    private final LockVersionTimes locks = new LockVersionTimes();
    private final VolatilePromises promises = new VolatilePromises();

    /** By key, the number of changes that storage has yet to complete. */
    private final Map<Key, Integer> changing = new HashMap<>();

    /** A vote whose commit failed can still appear after a crash, until another commit succeeds. */
    private boolean isInDoubt;

    /** A promise that fails on a full disk tells the client that nothing was written. */
    private boolean isFull;

    StrongReplica(ShardContext shard, MaintenanceListener upkeep) {
        this.shard = shard;
        this.upkeep = upkeep;
    }

    /**
     * Answers with {@link RegisterReply.AcceptorResponse}, or rejects; a promise or vote then holds
     * across a crash.
     */
    void answer(RegisterRequest.Ask request, Consumer<PeerReply> listener) {
        PeerReply rejection = rejection(shard, request);
        if (rejection != null) {
            listener.accept(rejection);
        } else if (request.request() instanceof AcceptorRequest.Read
                || request.request() instanceof AcceptorRequest.Hold) {
            shard.engine()
                    .readCells(
                            request.key(),
                            (own, ofKey) ->
                                    listener.accept(reply(request, read(request, own, ofKey))));
        } else if (!promises.isOpen(shard.rings().partitionOf(request.key()))) {
            shard.engine().readCells(request.key(), (own, _) -> open(request, own, listener));
        } else if (request.request() instanceof AcceptorRequest.Prepare(Ballot ballot)) {
            promise(request, ballot, listener);
        } else if (request.request() instanceof AcceptorRequest.Accept accept
                && accept.state().valueBytes() > 0) {
            vote(request, accept.state().valueBytes(), listener);
        } else {
            change(request, 0, true, listener);
        }
    }

    private void open(RegisterRequest.Ask request, Cell own, Consumer<PeerReply> listener) {
        if (own instanceof Cell.Damaged) {
            listener.accept(reply(request, Optional.empty()));
            return;
        }
        PartitionCell cell = PartitionCell.of(own);
        PartitionState state = cell == null ? null : cell.state();
        promises.open(
                shard.rings().partitionOf(request.key()),
                state == null ? Ballot.NONE : state.high());
        answer(request, listener);
    }

    /** Refuses a request that would break a volatile promise. */
    private boolean refuses(RegisterRequest.Ask request, Consumer<PeerReply> listener) {
        promises.enter(request.epoch().value());
        AcceptorReply refusal =
                promises.refusal(
                        shard.rings().partitionOf(request.key()), request.key(), request.request());
        if (refusal != null) {
            listener.accept(reply(request, Optional.of(refusal)));
        }
        return refusal != null;
    }

    /**
     * A promise must report every lower vote. A read finds them all if none is being stored, since
     * later ones are refused. Otherwise the promise queues behind them.
     */
    private void promise(RegisterRequest.Ask request, Ballot ballot, Consumer<PeerReply> listener) {
        if (refuses(request, listener)) {
            return;
        }
        // After a rollback, version 0.2.0 would not know that it has forgotten promises.
        boolean isVolatile =
                shard.rings().agreed().supports(ClusterVersion.V0_3)
                        && !isInDoubt
                        && !isFull
                        && !changing.containsKey(request.key())
                        && hasRoomForPromise(request);
        if (isVolatile) {
            promises.add(request.key(), ballot);
        }
        shard.engine()
                .readCells(
                        request.key(),
                        (own, ofKey) -> {
                            CellAcceptors acceptors = CellAcceptors.now(shard);
                            PartitionState partition = isVolatile ? acceptors.partition(own) : null;
                            if (partition != null
                                    && VolatilePromises.isCovered(ballot, partition)
                                    && !(ofKey instanceof Cell.Damaged)) {
                                listener.accept(
                                        reply(
                                                request,
                                                Optional.of(
                                                        acceptors
                                                                .of(partition, ofKey)
                                                                .answer(request.request()))));
                            } else {
                                storePromise(request, ofKey, listener);
                            }
                        });
    }

    /** If there is no room, it makes some for the next promise by storing the oldest. */
    private boolean hasRoomForPromise(RegisterRequest.Ask request) {
        if (promises.size() < shard.scaledSize(MAX_VOLATILE_PROMISES)) {
            return true;
        }
        Map.Entry<Key, Ballot> oldest = promises.rotate();
        RegisterRequest.Ask again =
                new RegisterRequest.Ask(
                        0,
                        request.epoch(),
                        oldest.getKey(),
                        new AcceptorRequest.Prepare(oldest.getValue()),
                        request.timeoutMillis());
        shard.engine().readCells(again.key(), (_, ofKey) -> storePromise(again, ofKey, _ -> {}));
        return false;
    }

    /** A promise rewrites the whole cell, and without one nobody could delete on a full disk. */
    private void storePromise(
            RegisterRequest.Ask request, Cell ofKey, Consumer<PeerReply> listener) {
        change(request, ofKey.sizeBytes(), !(ofKey instanceof Cell.Missing), listener);
    }

    /** Ending a transaction may use a full disk's reserve, or its keys could not be deleted. */
    private void vote(RegisterRequest.Ask request, int bytes, Consumer<PeerReply> listener) {
        change(
                request,
                bytes,
                false,
                reply -> {
                    if (reply instanceof PeerReply.Refused rejected
                            && rejected.reason() == Reason.FULL) {
                        voteFromReserve(request, bytes, reply, listener);
                    } else {
                        listener.accept(reply);
                    }
                });
    }

    private void voteFromReserve(
            RegisterRequest.Ask request,
            int bytes,
            PeerReply rejection,
            Consumer<PeerReply> listener) {
        shard.engine()
                .readCells(
                        request.key(),
                        (_, ofKey) -> {
                            RegisterCell cell = RegisterCell.of(ofKey);
                            RegisterState held = cell == null ? null : cell.register().state();
                            if (held != null
                                    && TransactionCleanup.isUnfinished(request.key(), held)
                                    && bytes <= held.valueBytes()) {
                                change(request, bytes, true, listener);
                            } else {
                                listener.accept(rejection);
                            }
                        });
    }

    /** Null where the request may be served; a ring may come while the disk works, so ask twice. */
    static @Nullable PeerReply rejection(ShardContext shard, PeerRequest<?> request) {
        if (!request.epoch().equals(shard.epoch())) {
            return new PeerReply.Refused(request.id(), shard.epoch(), Reason.OTHER_EPOCH);
        }
        return StrongPlacement.mayTakePart(shard)
                ? null
                : new PeerReply.Refused(request.id(), shard.epoch(), Reason.NOT_READY);
    }

    private Optional<AcceptorReply> read(RegisterRequest.Ask request, Cell own, Cell ofKey) {
        CellAcceptors acceptors = CellAcceptors.now(shard);
        PartitionState partition = acceptors.partition(own);
        if (partition == null) {
            return Optional.empty();
        }
        AcceptorReply answer = acceptors.of(partition, ofKey).answer(request.request());
        if (answer instanceof AcceptorReply.Holds(boolean isSo) && isSo) {
            RegisterCell tombstone = RegisterCell.of(ofKey);
            return Optional.of(
                    new AcceptorReply.Holds(
                            tombstone != null
                                    && tombstone.isOld(shard)
                                    && tombstone.retainedMillis(shard, request.key()) == 0));
        }
        // A repair asks for outlines alone, and so starts no further repair.
        if (request.request() == AcceptorRequest.Read.READ
                && answer instanceof AcceptorReply.Known known
                && !known.voted()
                && partition.whole()) {
            upkeep.repair(request.key());
        }
        return Optional.of(answer);
    }

    private void change(
            RegisterRequest.Ask request,
            long bytes,
            boolean mayUseReserve,
            Consumer<PeerReply> listener) {
        PeerReply rejection = rejection(shard, request);
        if (rejection != null) {
            listener.accept(rejection);
            return;
        }
        if (request.request() instanceof AcceptorRequest.Accept && refuses(request, listener)) {
            return;
        }
        changing.merge(request.key(), 1, Integer::sum);
        long deadline = shard.environment().nanos() + request.timeoutMillis() * 1_000_000L;
        PartitionId partition = shard.rings().partitionOf(request.key());
        CellListener<Optional<AcceptorReply>> replying =
                new CellListener<>() {
                    @Override
                    public boolean isStillWanted() {
                        return shard.environment().nanos() - deadline < 0;
                    }

                    @Override
                    public void durable(Optional<AcceptorReply> answer) {
                        ended(request.key());
                        if (answer.isPresent()) {
                            promises.stored(request.key(), request.request());
                            isInDoubt &= !(answer.get() instanceof AcceptorReply.Known);
                            isFull &= mayUseReserve;
                        }
                        upkeep.changed(partition, request.key());
                        listener.accept(reply(request, answer));
                    }

                    @Override
                    public void failed(UpdateOutcome outcome) {
                        ended(request.key());
                        isInDoubt |= outcome instanceof UpdateOutcome.Failed;
                        isFull |= Reason.of(outcome) == Reason.FULL;
                        listener.accept(
                                new PeerReply.Refused(
                                        request.id(), shard.epoch(), Reason.of(outcome)));
                    }
                };
        shard.engine()
                .change(
                        partition,
                        CellUpdate.of(
                                bytes, mayUseReserve, update(request.key(), request.request())),
                        replying);
    }

    private void ended(Key key) {
        changing.computeIfPresent(key, (_, count) -> count == 1 ? null : count - 1);
    }

    /**
     * A replica that is not whole promises nothing in a settled ring: the promise would count in no
     * quorum, and overwrite a register from which an operator may have to salvage the key.
     */
    private Function<Cells, Optional<AcceptorReply>> update(Key key, AcceptorRequest query) {
        CellAcceptors acceptors = CellAcceptors.now(shard);
        boolean needsWhole = query instanceof AcceptorRequest.Prepare && acceptors.isSettled();
        Function<Acceptor, Optional<AcceptorReply>> step =
                acceptor ->
                        needsWhole && acceptor.register() == null && !acceptor.partition().whole()
                                ? Optional.empty()
                                : Optional.of(acceptor.answer(query));
        return cells -> acceptors.change(cells, key, step);
    }

    private PeerReply reply(RegisterRequest.Ask request, Optional<AcceptorReply> answer) {
        PeerReply rejection = rejection(shard, request);
        if (rejection != null) {
            return rejection;
        }
        if (answer.isEmpty()) {
            upkeep.checkOwnCell(shard.rings().partitionOf(request.key()));
            return new PeerReply.Refused(request.id(), request.epoch(), Reason.NOT_READY);
        }
        long ageNanos = LockName.isLock(request.key()) ? ageOfLock(request, answer.get()) : 0;
        return new RegisterReply.AcceptorResponse(
                request.id(), request.epoch(), answer.get(), ageNanos);
    }

    /**
     * Notes when this replica first held a lock's version, so that any node can expire the lock.
     */
    private long ageOfLock(RegisterRequest.Ask request, AcceptorReply answer) {
        Version version =
                switch (answer) {
                    case AcceptorReply.Known known -> known.state().version();
                    case AcceptorReply.Voted _
                            when request.request() instanceof AcceptorRequest.Accept accept ->
                            accept.state().version();
                    default -> null;
                };
        long now = shard.environment().nanos();
        return version == null ? 0 : now - locks.seen(request.key(), version, now);
    }
}
