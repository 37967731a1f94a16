package coterie.replication.strong;

import coterie.replication.shard.Call;
import coterie.replication.shard.Event;
import coterie.replication.shard.PageLoop;
import coterie.replication.shard.ShardContext;
import coterie.replication.strong.register.AcceptorRequest;
import coterie.replication.strong.register.Ballot;
import coterie.replication.strong.register.PartitionState;
import coterie.replication.strong.register.PartitionState.Part;
import coterie.replication.strong.register.Register;
import coterie.replication.strong.transaction.TransactionCleanup;
import coterie.replication.transport.message.RegisterReply;
import coterie.replication.transport.message.RegisterRequest;
import coterie.ring.Key;
import coterie.ring.NodeId;
import coterie.ring.PartitionId;
import coterie.storage.CellListener;
import coterie.storage.CellLookup;
import coterie.storage.CellScan;
import coterie.storage.CellUpdate;
import coterie.storage.Cells;
import coterie.storage.Page;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.function.Consumer;
import java.util.function.LongConsumer;
import org.jspecify.annotations.Nullable;

/**
 * One repair pass over some or all of this node's registers of a partition, within the background
 * budget. It repairs registers that are corrupt here or stale elsewhere, and removes those that are
 * no longer needed.
 */
final class Sweep {

    private static final int STEP_REGISTERS = 128;
    private static final long STEP_BYTES = 256L << 10;

    /** Tombstones whose retention ends one after another cause at most this many sweeps in it. */
    private static final int SWEEPS_PER_RETENTION = 8;

    private final ShardContext shard;
    private final RegisterRepair repair;
    private final PartitionId partition;
    private final PartitionState state;
    private final boolean salvages;
    private final Consumer<Key> unfinished;
    private LongConsumer nextPage = _ -> {};

    private long dueMillis = Long.MAX_VALUE;
    private int unrepaired;
    private int tasks;

    /**
     * The result of a sweep.
     *
     * @param isComplete false if its epoch has ended meanwhile
     * @param unrepaired how many keys could not be repaired
     * @param dueMillis when to sweep again for tombstones that a feed retains, by the wall clock
     */
    record Result(boolean isComplete, int unrepaired, long dueMillis) {}

    /**
     * @param state at the shard's epoch: whole, or of a node that has no part
     * @param salvages whether an operator has accepted the loss of what cannot be repaired
     * @param unfinished receives the keys that the next sweep has to examine again
     */
    Sweep(
            ShardContext shard,
            RegisterRepair repair,
            PartitionId partition,
            PartitionState state,
            boolean salvages,
            Consumer<Key> unfinished) {
        this.unfinished = unfinished;
        this.shard = shard;
        this.repair = repair;
        this.partition = partition;
        this.state = state;
        this.salvages = salvages;
    }

    /** Examines the registers of a {@link SweepScope}. */
    void start(long[] hashes, List<Key> keys, Consumer<Result> listener) {
        lookUp(hashes, 0, () -> lookUp(keys, 0, () -> listener.accept(result())));
    }

    private void lookUp(List<Key> keys, int from, Runnable ended) {
        if (from == keys.size() || !isCurrent()) {
            ended.run();
            return;
        }
        List<Key> some = keys.subList(from, Math.min(keys.size(), from + STEP_REGISTERS));
        new PageLoop<CellScan.Entry>(
                        shard,
                        after -> new CellLookup(partition, some, after, STEP_BYTES),
                        this::isCurrent)
                .run(this::scanned, () -> lookUp(keys, from + some.size(), ended));
    }

    private void lookUp(long[] hashes, int from, Runnable ended) {
        if (from == hashes.length || !isCurrent()) {
            ended.run();
            return;
        }
        long[] some =
                Arrays.copyOfRange(hashes, from, Math.min(hashes.length, from + STEP_REGISTERS));
        new PageLoop<CellScan.Entry>(
                        shard,
                        after -> new CellLookup(partition, some, after, STEP_BYTES),
                        this::isCurrent)
                .run(this::scanned, () -> lookUp(hashes, from + some.length, ended));
    }

    /** Examines all registers. */
    void start(Consumer<Result> listener) {
        new PageLoop<CellScan.Entry>(
                        shard,
                        after -> new CellScan(partition, after, STEP_REGISTERS, STEP_BYTES),
                        this::isCurrent)
                .run(this::scanned, () -> listener.accept(result()));
    }

    private boolean isCurrent() {
        return state.epoch() == shard.epoch().value();
    }

    private void scanned(Page<CellScan.Entry, Key> page, LongConsumer next) {
        nextPage = next;
        tasks++;
        List<Key> useless = new ArrayList<>();
        SortedMap<Key, Ballot> ballots = new TreeMap<>();
        for (CellScan.Entry entry : page.entries()) {
            long _ = shard.budget().spend(RegisterCell.OVERHEAD_BYTES + entry.cell().sizeBytes());
            RegisterCell cell = RegisterCell.ifIntact(entry.cell(), state);
            if (state.part() == Part.NONE || (cell != null && !cell.isOf(state))) {
                useless.add(entry.key());
            } else if (cell == null) {
                shard.happened(Event.SCRUB_FOUND_DAMAGE);
                repair(entry.key(), salvages);
            } else {
                judge(entry.key(), cell, useless, ballots);
            }
        }
        remove(useless);
        compare(ballots);
        done();
    }

    private void judge(
            Key key, RegisterCell cell, List<Key> useless, SortedMap<Key, Ballot> ballots) {
        Register register = cell.register();
        boolean isTombstone = register.state().mayBeForgotten();
        boolean isUnfinished = TransactionCleanup.isUnfinished(key, register.state());
        long retainedMillis = isTombstone ? cell.retainedMillis(shard, key) : 0;
        boolean isPurgeable = isTombstone && retainedMillis == 0;
        if (isPurgeable || isUnfinished) {
            unfinished.accept(key);
        }
        if (retainedMillis > 0) {
            long pauseMillis =
                    Math.max(retainedMillis, shard.feedRetentionMillis(key) / SWEEPS_PER_RETENTION);
            dueMillis = Math.min(dueMillis, shard.environment().wallMillis() + pauseMillis);
        }
        if (isUnfinished && cell.ageMillis(shard) >= TransactionCleanup.LEFT_MILLIS) {
            tasks++;
            long _ = shard.budget().spendOnWrite(0);
            repair.cleanUp(key, register.state(), this::done);
        }
        if (register.ballot().equals(Ballot.NONE)) {
            if (cell.isOld(shard)) {
                useless.add(key);
            }
        } else if (isTombstone && !register.voted()) {
            repair(key, false);
        } else {
            // The others are compared before they drop it, since a proof takes a round trip.
            ballots.put(key, register.ballot());
            if (isPurgeable && cell.isOld(shard)) {
                tasks++;
                // Each request with an id leaves an answer, and the budget would let them pile up.
                if (!cell.isAnswer()) {
                    long _ = shard.budget().spendOnWrite(0);
                }
                repair.collect(key, register.ballot(), this::done);
            }
        }
    }

    private void repair(Key key, boolean mayLose) {
        tasks++;
        long _ = shard.budget().spendOnWrite(0);
        Consumer<Boolean> counted =
                isRepaired -> {
                    if (!isRepaired) {
                        unrepaired++;
                        unfinished.accept(key);
                    }
                    done();
                };
        if (mayLose) {
            repair.salvage(key, counted);
        } else {
            repair.repair(key, counted);
        }
    }

    private void compare(SortedMap<Key, Ballot> ballots) {
        for (NodeId peer : StrongPlacement.electorate(shard, partition).members()) {
            if (!ballots.isEmpty() && !peer.equals(shard.self())) {
                tasks++;
                new Call(shard, peer, Proposers.CALL_NANOS)
                        .ifInReach()
                        .send(
                                id ->
                                        new RegisterRequest.Compare(
                                                id, shard.epoch(), partition, ballots),
                                behind -> compared(ballots.keySet(), behind),
                                _ -> compared(ballots.keySet(), null));
            }
        }
    }

    private void compared(Set<Key> told, RegisterReply.@Nullable Behind behind) {
        if (behind != null) {
            behind.keys().stream()
                    .filter(told::contains)
                    .forEach(unfinished.andThen(key -> repair(key, false)));
        } else {
            told.forEach(unfinished);
        }
        done();
    }

    private void remove(List<Key> keys) {
        if (keys.isEmpty()) {
            return;
        }
        tasks++;
        CellAcceptors acceptors = CellAcceptors.now(shard);
        Consumer<Boolean> removed =
                isRemoved -> {
                    if (!isRemoved) {
                        keys.forEach(unfinished);
                    }
                    done();
                };
        shard.engine()
                .change(
                        partition,
                        CellUpdate.of(cells -> remove(acceptors, cells, keys)),
                        CellListener.of(removed, () -> removed.accept(false)));
    }

    /** Judges each again inside the commit, since it may have been voted on after the scan. */
    private static boolean remove(CellAcceptors acceptors, Cells cells, List<Key> keys) {
        PartitionCell own = PartitionCell.of(cells.own());
        PartitionState now = own == null ? null : own.state();
        if (now == null || now.epoch() != acceptors.epoch()) {
            return false;
        }
        for (Key key : keys) {
            RegisterCell cell = RegisterCell.of(cells.get(key));
            if (now.part() == Part.NONE || (cell != null && !cell.isOf(now))) {
                cells.remove(key);
            } else {
                AcceptorRequest dropPromise = new AcceptorRequest.Drop(Ballot.NONE);
                var _ = acceptors.change(cells, key, one -> Optional.of(one.answer(dropPromise)));
            }
        }
        return true;
    }

    /** What it found in an epoch that has ended says nothing of the present one. */
    private Result result() {
        return isCurrent()
                ? new Result(true, unrepaired, dueMillis)
                : new Result(false, 0, Long.MAX_VALUE);
    }

    /** Goes on once all that a page has started is over. */
    private void done() {
        if (--tasks == 0) {
            nextPage.accept(shard.budget().spend(0));
        }
    }
}
