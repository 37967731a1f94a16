package coterie.storage.core;

import coterie.ring.Key;
import coterie.ring.Partitioner;
import coterie.storage.CellListener;
import coterie.storage.Cells;
import coterie.storage.Change;
import coterie.storage.CommitStep;
import coterie.storage.CoordinatedWrite;
import coterie.storage.Fold;
import coterie.storage.FreeExpired;
import coterie.storage.MapWrite;
import coterie.storage.Purge;
import coterie.storage.RecordLookup;
import coterie.storage.Slot;
import coterie.storage.Stamp;
import coterie.storage.StoredRecord;
import coterie.storage.Update;
import coterie.storage.UpdateOutcome;
import coterie.storage.UpdateOutcome.Cause;
import coterie.storage.codec.KeyCodec;
import coterie.storage.core.UpdateQueue.Pending;
import coterie.storage.core.UpdateQueue.PendingCells;
import coterie.storage.core.UpdateQueue.QueuedRepairChange;
import coterie.storage.core.UpdateQueue.Work;
import coterie.storage.map.Folding;
import coterie.storage.table.BufferedCells;
import coterie.storage.table.ChangeIndex;
import coterie.storage.table.ChangeRows;
import coterie.storage.table.ExpiryRows;
import coterie.storage.table.SideTableSummary;
import coterie.storage.table.SideTransaction;
import coterie.storage.table.StagedChange;
import coterie.storage.version.DivergedException;
import coterie.storage.version.Siblings;
import coterie.storage.version.Value;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.SortedSet;
import java.util.TreeSet;
import java.util.concurrent.atomic.LongAdder;
import org.jspecify.annotations.Nullable;

/**
 * Applies queued updates to the current commit group, on top of the synced state. Only the writer
 * uses it.
 */
final class Applier {

    private final Tables tables;
    private final DotSequence dots;
    private final Partitioner partitioner;
    private final StorageSettings settings;
    private final EngineRuntime host;
    private final LongAdder diverged = new LongAdder();
    private WriteBatch group = new WriteBatch();
    private OverlayStack above = OverlayStack.NOTHING;
    private SideTableSummary ledger = SideTableSummary.EMPTY;
    private @Nullable SideTransaction side;
    private @Nullable ChangeIndex index;

    /** Spares all other buckets a look at the change index. Replaced, never modified. */
    private volatile SortedSet<String> indexedBuckets;

    /** Of records that wait for the sync with their listeners, and not in the group. */
    private long besideBytes;

    Applier(
            Tables tables,
            DotSequence dots,
            Partitioner partitioner,
            StorageSettings settings,
            EngineRuntime host) {
        this.tables = tables;
        this.dots = dots;
        this.partitioner = partitioner;
        this.settings = settings;
        this.host = host;
        try (ReadView view = tables.writing().renew()) {
            this.indexedBuckets = new ChangeRows(view).buckets();
        }
    }

    /**
     * Applies a batch, or as much of it as fills a group. A small update of a large record holds
     * that record whole, and the queue knows only the update's size.
     *
     * @param over what is applied and not yet synced; it takes up the batch
     * @param beneath what is synced, and lies over LMDB
     * @param committed the side tables summed up, as far as they are synced
     * @param leave what there is room for
     */
    Turn apply(
            List<Work> taken,
            WriteBatch over,
            OverlayStack beneath,
            SideTableSummary committed,
            SpaceAvailable leave) {
        group = over;
        above = beneath;
        ledger = committed;
        side = null;
        index = null;
        besideBytes = 0;
        long fullAtBytes = group.bytes() + UpdateQueue.MAX_BATCH_BYTES;
        List<AppliedUpdate> applied = new ArrayList<>(taken.size());
        int next = 0;
        try (ReadView snapshot = tables.writing().renew()) {
            while (next < taken.size() && group.bytes() + besideBytes < fullAtBytes) {
                switch (taken.get(next++)) {
                    case QueuedRepairChange owed ->
                            side(snapshot).apply(owed.change(), owed.durable());
                    case Pending pending -> {
                        boolean hasRoom =
                                pending.mayUseReserve() ? leave.forDeletes() : leave.forWrites();
                        apply(pending, hasRoom, snapshot, applied);
                    }
                    case UpdateQueue.PendingIndexStep step ->
                            applied.add(
                                    apply(
                                            step,
                                            step.mayUseReserve()
                                                    ? leave.forDeletes()
                                                    : leave.forWrites(),
                                            snapshot));
                    case PendingCells<?> cells -> {
                        boolean hasRoom =
                                cells.mayUseReserve() ? leave.forDeletes() : leave.forWrites();
                        applied.add(apply(cells, hasRoom, snapshot));
                    }
                }
            }
        }
        return new Turn(applied, taken.subList(next, taken.size()));
    }

    /** The updates that were applied, and those left for the next iteration. */
    record Turn(List<AppliedUpdate> applied, List<Work> left) {}

    /** Whether there is disk space for writes and for deletes. */
    record SpaceAvailable(boolean forWrites, boolean forDeletes) {}

    private SideTransaction side(ReadView snapshot) {
        SideTransaction present = side;
        if (present == null) {
            present =
                    new SideTransaction(
                            new LayeredRows(above, snapshot),
                            ledger,
                            group.changing(),
                            new SideTransaction.Terms(
                                    partitioner,
                                    dots,
                                    host.wallMillis(),
                                    dots.state().commits() + 1,
                                    settings.hintBytes(),
                                    settings.keptIdle()));
            side = present;
        }
        return present;
    }

    /** Decides on all steps first: nothing is changed where one of them is rejected. */
    private void apply(
            Pending pending, boolean hasRoom, ReadView snapshot, List<AppliedUpdate> applied) {
        List<CommitStep> steps = pending.steps();
        List<StagedChange> decisions = new ArrayList<>(steps.size());
        UpdateOutcome rejected = decide(steps, hasRoom, snapshot, decisions);
        if (rejected != null) {
            pending.ended(rejected).forEach(applied::add);
            return;
        }
        for (int i = 0; i < decisions.size(); i++) {
            StagedChange decision = decisions.get(i);
            decision.carryOut().run();
            besideBytes += bytesBesideGroup(steps.get(i).slot(), decision.change());
            applied.add(new AppliedUpdate.Decided(steps.get(i).listener(), decision.change()));
        }
    }

    /** The group holds no record that stays as it is, and of a hint only the last bytes. */
    private static long bytesBesideGroup(Slot slot, Change change) {
        if (change instanceof Change.Keep keep) {
            return keep.record().siblings().sizeBytes();
        }
        return change instanceof Change.Store store && slot instanceof Slot.Hint
                ? store.record().siblings().sizeBytes()
                : 0;
    }

    private <A> AppliedUpdate apply(PendingCells<A> pending, boolean hasRoom, ReadView snapshot) {
        CellListener<A> listener = pending.listener();
        if (!listener.isStillWanted()) {
            return new AppliedUpdate.Ended(
                    listener::failed, new UpdateOutcome.Rejected(Cause.EXPIRED));
        }
        if (!hasRoom) {
            return new AppliedUpdate.Ended(
                    listener::failed, new UpdateOutcome.Rejected(Cause.FULL));
        }
        Cells cells =
                new BufferedCells(
                        partitioner,
                        pending.partition(),
                        new LayeredRows(above.under(group), snapshot),
                        group::changing,
                        key -> indexOf(key, snapshot));
        return new AppliedUpdate.Answered<>(listener, pending.update().apply(cells));
    }

    private AppliedUpdate apply(
            UpdateQueue.PendingIndexStep pending, boolean hasRoom, ReadView snapshot) {
        if (!hasRoom) {
            return new AppliedUpdate.Ended(
                    pending.listener()::failed, new UpdateOutcome.Rejected(Cause.FULL));
        }
        if (!indexedBuckets.contains(pending.step().bucket())) {
            SortedSet<String> more = new TreeSet<>(indexedBuckets);
            more.add(pending.step().bucket());
            indexedBuckets = more;
        }
        return new AppliedUpdate.Answered<>(
                pending.listener(), index(snapshot).apply(pending.step()));
    }

    private @Nullable ChangeIndex indexOf(Key key, ReadView snapshot) {
        return indexedBuckets.contains(key.bucket()) ? index(snapshot) : null;
    }

    private ChangeIndex index(ReadView snapshot) {
        if (index == null) {
            index =
                    new ChangeIndex(
                            new LayeredRows(above.under(group), snapshot),
                            group::changing,
                            partitioner,
                            dots,
                            dots.state().run());
        }
        return index;
    }

    /** See {@link coterie.storage.StorageEngine#indexedBuckets}. From any thread. */
    SortedSet<String> indexedBuckets() {
        return Collections.unmodifiableSortedSet(indexedBuckets);
    }

    /** Returns why nothing is to be changed, or null. */
    private @Nullable UpdateOutcome decide(
            List<CommitStep> steps,
            boolean hasRoom,
            ReadView snapshot,
            List<StagedChange> decisions) {
        StoredRecord written = null;
        for (CommitStep step : steps) {
            if (!step.listener().isStillWanted()) {
                return new UpdateOutcome.Rejected(Cause.EXPIRED);
            }
            if (!hasRoom) {
                return new UpdateOutcome.Rejected(Cause.FULL);
            }
            StagedChange decision;
            try {
                decision = decide(step.slot(), step.update().after(written), snapshot);
            } catch (DivergedException e) {
                diverged.increment();
                host.log().log(
                        System.Logger.Level.ERROR,
                        "replicas disagree under the same context at " + step.slot().key(),
                        e);
                return new UpdateOutcome.Rejected(Cause.DIVERGED);
            }
            if (decision == null) {
                return new UpdateOutcome.Rejected(Cause.FULL);
            }
            if (decision.change() instanceof Change.WriteRejection reject) {
                return new UpdateOutcome.Refused(reject);
            }
            if (issuesDots(step.update()) && decision.change() instanceof Change.Store store) {
                written = store.record();
            }
            decisions.add(decision);
        }
        return null;
    }

    private static boolean issuesDots(Update update) {
        return update instanceof CoordinatedWrite || update instanceof MapWrite;
    }

    private @Nullable StagedChange decide(Slot slot, Update update, ReadView snapshot) {
        if (issuesDots(update)) {
            dots.settle();
        }
        return switch (slot) {
            case Slot.Own(Key key) -> decide(key, update, snapshot);
            case Slot.Hint hint -> side(snapshot).decide(hint, update);
        };
    }

    private StagedChange decide(Key key, Update update, ReadView snapshot) {
        byte[] recordKey = KeyCodec.recordKey(partitioner.of(key), key);
        RecordLookup held = held(recordKey, snapshot);
        Change change = update.apply(held, dots);
        StagedChange staged = stage(key, recordKey, held, change, snapshot);
        if (update instanceof FreeExpired free) {
            return new StagedChange(
                    change,
                    () -> {
                        moveExpiry(recordKey, free.rowMillis(), Value.NEVER);
                        staged.carryOut().run();
                    });
        }
        if (update instanceof Fold fold
                && !(change instanceof Change.Differs)
                && held instanceof RecordLookup.Found(StoredRecord before)) {
            StoredRecord after = change instanceof Change.Store store ? store.record() : before;
            return new StagedChange(
                    change,
                    () -> {
                        staged.carryOut().run();
                        side(snapshot).listTotals(recordKey, after, fold.clusterMillis());
                    });
        }
        return staged;
    }

    private StagedChange stage(
            Key key, byte[] recordKey, RecordLookup held, Change change, ReadView snapshot) {
        return switch (change) {
            case Change.Store(StoredRecord record, var _) ->
                    new StagedChange(change, () -> put(key, recordKey, record, held, snapshot));
            case Change.Remove _ when held instanceof RecordLookup.Found ->
                    new StagedChange(change, () -> remove(key, recordKey, held, snapshot));
            case Change.Remove _,
                    Change.Keep _,
                    Change.Differs _,
                    Change.Dropped _,
                    Change.WriteRejection _ ->
                    StagedChange.toLeave(change);
        };
    }

    private void remove(Key key, byte[] recordKey, RecordLookup held, ReadView snapshot) {
        group.list(KeyCodec.listingKeyOf(recordKey), false);
        group.put(key, recordKey, null, held);
        ChangeIndex changes = indexOf(key, snapshot);
        if (changes != null) {
            changes.remove(key, false);
        }
        moveExpiry(recordKey, held.siblings().nextExpiryMillis(), Value.NEVER);
        noteTotals(recordKey, held, null, snapshot);
        side(snapshot).unlist(recordKey);
    }

    private void noteTotals(
            byte[] recordKey, RecordLookup held, @Nullable StoredRecord after, ReadView snapshot) {
        if (held instanceof RecordLookup.Damaged
                || hasManyEntries(held.siblings())
                || (after != null && hasManyEntries(after.siblings()))) {
            side(snapshot).noteTotals(recordKey, after);
        }
    }

    private static boolean hasManyEntries(Siblings siblings) {
        return siblings.values().size() > Folding.KEPT_TOTALS && siblings.hasEntries();
    }

    private void moveExpiry(byte[] recordKey, long fromMillis, long toMillis) {
        if (fromMillis != toMillis) {
            ExpiryRows.move(group.changing(), false, recordKey, fromMillis, toMillis);
        }
    }

    private RecordLookup held(byte[] recordKey, ReadView snapshot) {
        RecordLookup applied = group.record(recordKey);
        RecordLookup synced = applied != null ? applied : above.get(recordKey);
        return synced != null ? synced : snapshot.record(recordKey);
    }

    private void put(
            Key key, byte[] recordKey, StoredRecord record, RecordLookup held, ReadView snapshot) {
        // A listing shows whatever a point read has found, so the record comes last.
        if (!(held instanceof RecordLookup.Found)) {
            group.list(KeyCodec.listingKeyOf(recordKey), true);
        }
        group.put(key, recordKey, record, held);
        ChangeIndex changes = indexOf(key, snapshot);
        if (changes != null && !record.siblings().equals(held.siblings())) {
            changes.move(key, false, Stamp.of(key, record.siblings()));
        }
        moveExpiry(
                recordKey,
                held.siblings().nextExpiryMillis(),
                record.siblings().nextExpiryMillis());
        noteTotals(recordKey, held, record, snapshot);
        if (Purge.awaits(record, settings.keptIdle())) {
            side(snapshot).list(key, recordKey, record);
        } else if (held instanceof RecordLookup.Damaged
                || (held instanceof RecordLookup.Found(StoredRecord before)
                        && Purge.awaits(before, settings.keptIdle()))) {
            side(snapshot).unlist(recordKey);
        }
    }

    /** Merges rejected because replicas disagreed under the same context. */
    LongAdder diverged() {
        return diverged;
    }
}
