package coterie.storage.core.write;

import coterie.ring.Key;
import coterie.ring.Partitioner;
import coterie.storage.RegisterUpdateListener;
import coterie.storage.codec.KeyCodec;
import coterie.storage.core.memtable.AppliedUpdate;
import coterie.storage.core.memtable.LayeredRows;
import coterie.storage.core.memtable.OverlayStack;
import coterie.storage.core.memtable.UpdateQueue;
import coterie.storage.core.memtable.UpdateQueue.QueuedCommit;
import coterie.storage.core.memtable.UpdateQueue.QueuedRegisterUpdate;
import coterie.storage.core.memtable.UpdateQueue.QueuedRepairChange;
import coterie.storage.core.memtable.UpdateQueue.Work;
import coterie.storage.core.memtable.WriteBatch;
import coterie.storage.core.runtime.EngineRuntime;
import coterie.storage.core.runtime.StorageSettings;
import coterie.storage.core.tables.ReadView;
import coterie.storage.core.tables.RecordDecoder;
import coterie.storage.core.tables.Tables;
import coterie.storage.map.CounterFolding;
import coterie.storage.row.RecordLookup;
import coterie.storage.row.RegisterRows;
import coterie.storage.row.Stamp;
import coterie.storage.row.StoredRecord;
import coterie.storage.table.BufferedRegisterRows;
import coterie.storage.table.ChangeIndex;
import coterie.storage.table.ChangeIndexRows;
import coterie.storage.table.ExpiryRows;
import coterie.storage.table.SideTableSummary;
import coterie.storage.table.SideTableTransaction;
import coterie.storage.table.StagedChange;
import coterie.storage.update.Change;
import coterie.storage.update.CommitStep;
import coterie.storage.update.CoordinatedWrite;
import coterie.storage.update.ExpireValues;
import coterie.storage.update.FoldCounters;
import coterie.storage.update.MapWrite;
import coterie.storage.update.Merge;
import coterie.storage.update.Purge;
import coterie.storage.update.Slot;
import coterie.storage.update.Update;
import coterie.storage.update.UpdateOutcome;
import coterie.storage.update.UpdateOutcome.Cause;
import coterie.storage.version.DivergedException;
import coterie.storage.version.Dot;
import coterie.storage.version.Siblings;
import coterie.storage.version.Value;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.SortedSet;
import java.util.TreeSet;
import java.util.concurrent.atomic.LongAdder;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;

/**
 * Applies queued updates to the current commit group, on top of the synced state. Only the writer
 * uses it.
 */
public final class Applier {

    private final Tables tables;
    private final DotSequence dotSequence;
    private final Partitioner partitioner;
    private final StorageSettings settings;
    private final EngineRuntime runtime;
    private final LongAdder divergedCount = new LongAdder();
    private final IdSpaceWarnings idSpaceWarnings = new IdSpaceWarnings();
    private WriteBatch group = new WriteBatch();
    private OverlayStack overlays = OverlayStack.EMPTY;
    private SideTableSummary sideTableSummary = SideTableSummary.EMPTY;
    private @Nullable SideTableTransaction sideTransaction;
    private @Nullable ChangeIndex changeIndex;
    private volatile int regionCount = 1;

    /**
     * The buckets that have a change index, so that writes to other buckets can skip it.
     * Copy-on-write.
     */
    private volatile SortedSet<String> indexedBuckets;

    /**
     * The size of the records that pending listeners keep in memory until the sync, and that {@code
     * group.bytes()} does not count.
     */
    private long retainedBytes;

    public Applier(
            Tables tables,
            DotSequence dotSequence,
            Partitioner partitioner,
            StorageSettings settings,
            EngineRuntime runtime) {
        this.tables = tables;
        this.dotSequence = dotSequence;
        this.partitioner = partitioner;
        this.settings = settings;
        this.runtime = runtime;
        try (ReadView view = tables.writerView().open()) {
            this.indexedBuckets = new ChangeIndexRows(view).buckets();
        }
    }

    /**
     * Applies updates until the batch ends or the group is full. The queue cannot enforce this
     * limit, because it knows only an update's size, and a small update of a large record keeps the
     * entire record in memory.
     *
     * @param unsyncedGroup the applied but unsynced updates, to which this batch is added
     * @param syncedOverlays the synced rows that are not yet in LMDB
     * @param syncedSummary the synced summary of the side tables (hints, pending repairs and
     *     indexes)
     * @param space which kinds of update have enough disk space
     */
    AppliedBatch apply(
            List<Work> batch,
            WriteBatch unsyncedGroup,
            OverlayStack syncedOverlays,
            SideTableSummary syncedSummary,
            SpaceAvailable space) {
        group = unsyncedGroup;
        overlays = syncedOverlays;
        sideTableSummary = syncedSummary;
        sideTransaction = null;
        changeIndex = null;
        retainedBytes = 0;
        long groupLimitBytes = group.bytes() + UpdateQueue.MAX_BATCH_BYTES;
        List<AppliedUpdate> applied = new ArrayList<>(batch.size());
        int next = 0;
        try (ReadView snapshot = tables.writerView().open()) {
            snapshot.expect(reads(snapshot).ofBatch(batch));
            while (next < batch.size() && group.bytes() + retainedBytes < groupLimitBytes) {
                switch (batch.get(next++)) {
                    case QueuedRepairChange repairChange ->
                            sideTransaction(snapshot)
                                    .apply(repairChange.change(), repairChange.onDurable());
                    case QueuedCommit pending ->
                            apply(pending, space.allows(pending), snapshot, applied);
                    case UpdateQueue.QueuedIndexStep step -> {
                        applied.add(apply(step, space.allows(step), snapshot));
                        // The index step has replaced the batch's announced reads with its own.
                        // Announce the rest again, or they would not be prefetched.
                        snapshot.expect(reads(snapshot).ofBatch(batch.subList(next, batch.size())));
                    }
                    case QueuedRegisterUpdate<?> update ->
                            applied.add(apply(update, space.allows(update), snapshot));
                }
            }
        }
        return new AppliedBatch(applied, batch.subList(next, batch.size()));
    }

    private UpdateReads reads(ReadView snapshot) {
        return new UpdateReads(snapshot, partitioner, indexedBuckets);
    }

    /** The updates that were applied, and those left for the next iteration. */
    record AppliedBatch(List<AppliedUpdate> applied, List<Work> remaining) {}

    /** Whether there is disk space for writes and for deletes. */
    record SpaceAvailable(boolean forWrites, boolean forDeletes) {

        boolean allows(Work work) {
            return work.canUseReservedSpace() ? forDeletes : forWrites;
        }
    }

    private SideTableTransaction sideTransaction(ReadView snapshot) {
        SideTableTransaction transaction = sideTransaction;
        if (transaction == null) {
            transaction =
                    new SideTableTransaction(
                            new LayeredRows(overlays, snapshot),
                            sideTableSummary,
                            group.getOrCreateChanges(),
                            new SideTableTransaction.CommitParameters(
                                    partitioner,
                                    dotSequence,
                                    runtime.wallMillis(),
                                    dotSequence.state().commitNumber() + 1,
                                    settings.maxHintBytes()));
            sideTransaction = transaction;
        }
        return transaction;
    }

    /** Stages all steps before it applies any, so that nothing changes if one is rejected. */
    private void apply(
            QueuedCommit pending,
            boolean hasSpace,
            ReadView snapshot,
            List<AppliedUpdate> applied) {
        List<CommitStep> steps = pending.steps();
        List<StagedChange> stagedChanges = new ArrayList<>(steps.size());
        UpdateOutcome rejection = stageSteps(steps, hasSpace, snapshot, stagedChanges);
        if (rejection != null) {
            pending.finishWith(rejection).forEach(applied::add);
            return;
        }
        for (int i = 0; i < stagedChanges.size(); i++) {
            StagedChange staged = stagedChanges.get(i);
            staged.action().run();
            retainedBytes += bytesRetainedOutsideGroup(steps.get(i).slot(), staged.change());
            applied.add(new AppliedUpdate.AwaitingCommit(steps.get(i).listener(), staged.change()));
        }
    }

    /**
     * Returns the bytes that a listener keeps in memory until the sync, and that the group's size
     * does not count. That size excludes unchanged records, and includes only the latest encoded
     * version of a hint.
     */
    private static long bytesRetainedOutsideGroup(Slot slot, Change change) {
        if (change instanceof Change.Unchanged keep) {
            return keep.record().siblings().sizeBytes();
        }
        return change instanceof Change.Store store && slot instanceof Slot.Hint
                ? store.record().siblings().sizeBytes()
                : 0;
    }

    private <A> AppliedUpdate apply(
            QueuedRegisterUpdate<A> pending, boolean hasSpace, ReadView snapshot) {
        RegisterUpdateListener<A> listener = pending.listener();
        if (!listener.isCallerWaiting()) {
            return new AppliedUpdate.FinishedEarly(
                    listener::onFailed, new UpdateOutcome.Rejected(Cause.EXPIRED));
        }
        if (!hasSpace) {
            return new AppliedUpdate.FinishedEarly(
                    listener::onFailed, new UpdateOutcome.Rejected(Cause.FULL));
        }
        RegisterRows rows =
                new BufferedRegisterRows(
                        partitioner,
                        pending.partition(),
                        new LayeredRows(overlays.withTop(group), snapshot),
                        group::getOrCreateChanges,
                        key -> changeIndexFor(key, snapshot),
                        settings.registerDigester());
        return new AppliedUpdate.AwaitingSync<>(listener, pending.update().apply(rows));
    }

    private AppliedUpdate apply(
            UpdateQueue.QueuedIndexStep pending, boolean hasSpace, ReadView snapshot) {
        if (!hasSpace) {
            return new AppliedUpdate.FinishedEarly(
                    pending.listener()::onFailed, new UpdateOutcome.Rejected(Cause.FULL));
        }
        if (!indexedBuckets.contains(pending.step().bucket())) {
            SortedSet<String> newBuckets = new TreeSet<>(indexedBuckets);
            newBuckets.add(pending.step().bucket());
            indexedBuckets = newBuckets;
        }
        ChangeIndex.UpcomingKeys upcoming =
                (keys, areStrong) -> snapshot.expect(reads(snapshot).ofKeys(keys, areStrong));
        return new AppliedUpdate.AwaitingSync<>(
                pending.listener(), changeIndex(snapshot).apply(pending.step(), upcoming));
    }

    private @Nullable ChangeIndex changeIndexFor(Key key, ReadView snapshot) {
        return indexedBuckets.contains(key.bucket()) ? changeIndex(snapshot) : null;
    }

    private ChangeIndex changeIndex(ReadView snapshot) {
        if (changeIndex == null) {
            changeIndex =
                    new ChangeIndex(
                            new LayeredRows(overlays.withTop(group), snapshot),
                            group::getOrCreateChanges,
                            partitioner,
                            dotSequence,
                            dotSequence.state().runId());
        }
        return changeIndex;
    }

    /** See {@link coterie.storage.StorageEngine#indexedBuckets}. Thread-safe. */
    public SortedSet<String> indexedBuckets() {
        return Collections.unmodifiableSortedSet(indexedBuckets);
    }

    /**
     * Adds each step's change to {@code stagedChanges}. Returns the first rejection, or null if all
     * steps are accepted.
     */
    private @Nullable UpdateOutcome stageSteps(
            List<CommitStep> steps,
            boolean hasSpace,
            ReadView snapshot,
            List<StagedChange> stagedChanges) {
        StoredRecord precedingRecord = null;
        for (int i = 0; i < steps.size(); i++) {
            CommitStep step = steps.get(i);
            if (!step.listener().isCallerWaiting()) {
                return new UpdateOutcome.Rejected(Cause.EXPIRED);
            }
            if (!hasSpace) {
                return new UpdateOutcome.Rejected(Cause.FULL);
            }
            StagedChange staged;
            try {
                staged = stageUpdate(step.slot(), step.update().resolve(precedingRecord), snapshot);
            } catch (DivergedException e) {
                divergedCount.increment();
                runtime.logger()
                        .log(
                                System.Logger.Level.ERROR,
                                "replicas disagree under the same context at " + step.slot().key(),
                                e);
                return new UpdateOutcome.Rejected(Cause.DIVERGED);
            }
            if (staged == null) {
                return new UpdateOutcome.Rejected(Cause.FULL);
            }
            if (staged.change() instanceof Change.WriteRejection rejection) {
                return new UpdateOutcome.InvalidWrite(rejection);
            }
            if (issuesDots(step.update()) && staged.change() instanceof Change.Store store) {
                precedingRecord = store.record();
            }
            stagedChanges.add(staged);
        }
        return null;
    }

    private static boolean issuesDots(Update update) {
        return update instanceof CoordinatedWrite
                || update instanceof MapWrite
                || update instanceof CoordinatedWrite.Restore
                || update instanceof Merge.Touch
                || update instanceof FoldCounters;
    }

    private @Nullable StagedChange stageUpdate(Slot slot, Update update, ReadView snapshot) {
        if (issuesDots(update)) {
            dotSequence.ensureSafeIncarnation();
        }
        return switch (slot) {
            case Slot.LocalReplica(Key key) -> stageUpdate(key, update, snapshot);
            case Slot.Hint hint -> sideTransaction(snapshot).stageHintUpdate(hint, update);
        };
    }

    private StagedChange stageUpdate(Key key, Update update, ReadView snapshot) {
        byte[] recordKey = KeyCodec.recordKey(partitioner.of(key), key);
        RecordLookup current = readCurrent(recordKey, update::replaces, snapshot);
        Change change = update.apply(current, dotSequence);
        StagedChange staged = stageChange(key, recordKey, current, change, snapshot);
        if (update instanceof MapWrite write) {
            checkIdSpace(
                    key,
                    write,
                    change instanceof Change.Store store
                            ? store.record().siblings()
                            : current.siblings());
        }
        if (update instanceof ExpireValues expireValues) {
            return new StagedChange(
                    change,
                    () -> {
                        moveExpiry(recordKey, expireValues.indexedExpiryMillis(), Value.NEVER);
                        staged.action().run();
                    });
        }
        if (update instanceof FoldCounters fold
                && !(change instanceof Change.VersionMismatch)
                && current instanceof RecordLookup.Found(StoredRecord before)) {
            StoredRecord after = change instanceof Change.Store store ? store.record() : before;
            return new StagedChange(
                    change,
                    () -> {
                        staged.action().run();
                        sideTransaction(snapshot)
                                .refreshFoldCandidates(
                                        recordKey, after, regionCount, fold.clusterMillis());
                    });
        }
        return staged;
    }

    private void checkIdSpace(Key key, MapWrite write, Siblings siblings) {
        if (idSpaceWarnings.onUpdate(key, write, siblings, runtime.wallMillis())) {
            runtime.logger()
                    .log(
                            System.Logger.Level.WARNING,
                            "the map '" + key + "' has nearly filled its space for request ids");
        }
    }

    /** Thread-safe. */
    public List<Key> mapsShortOfIdSpace() {
        return idSpaceWarnings.keys(runtime.wallMillis());
    }

    private StagedChange stageChange(
            Key key, byte[] recordKey, RecordLookup current, Change change, ReadView snapshot) {
        return switch (change) {
            case Change.Store(StoredRecord record, var _, var _) ->
                    new StagedChange(change, () -> put(key, recordKey, record, current, snapshot));
            case Change.Remove _ when current instanceof RecordLookup.Found ->
                    new StagedChange(change, () -> remove(key, recordKey, current, snapshot));
            case Change.Remove _,
                    Change.Unchanged _,
                    Change.VersionMismatch _,
                    Change.HintDropped _,
                    Change.WriteRejection _ ->
                    StagedChange.noOp(change);
        };
    }

    private void remove(Key key, byte[] recordKey, RecordLookup current, ReadView snapshot) {
        group.setListed(KeyCodec.listingKeyOf(recordKey), false);
        group.put(key, recordKey, null, current);
        ChangeIndex changes = changeIndexFor(key, snapshot);
        if (changes != null) {
            changes.remove(key, false);
        }
        moveExpiry(recordKey, current.siblings().nextExpiryMillis(), Value.NEVER);
        updateFoldIndex(recordKey, current, null, snapshot);
        sideTransaction(snapshot).removeFromPurgeIndex(recordKey);
    }

    /** Thread-safe. */
    public void setRegionCount(int count) {
        regionCount = count;
    }

    private void updateFoldIndex(
            byte[] recordKey,
            RecordLookup current,
            @Nullable StoredRecord after,
            ReadView snapshot) {
        if (current instanceof RecordLookup.Corrupt
                || CounterFolding.mayChangeDue(
                        current.siblings(),
                        after == null ? Siblings.NONE : after.siblings(),
                        after == null ? 0 : after.replicaCount() * regionCount)) {
            sideTransaction(snapshot).updateFoldIndex(recordKey, after, regionCount);
        }
    }

    private void moveExpiry(byte[] recordKey, long fromMillis, long toMillis) {
        if (fromMillis != toMillis) {
            ExpiryRows.move(group.getOrCreateChanges(), false, recordKey, fromMillis, toMillis);
        }
    }

    private RecordLookup readCurrent(
            byte[] recordKey, Predicate<Dot> isReplaced, ReadView snapshot) {
        RecordDecoder decoder =
                (key, row) -> tables.decodedMaps().decodeForUpdate(key, row, isReplaced);
        RecordLookup unsynced = group.record(recordKey);
        RecordLookup buffered = unsynced != null ? unsynced : overlays.get(recordKey, decoder);
        return buffered != null ? buffered : snapshot.recordToUpdate(recordKey, decoder);
    }

    private void put(
            Key key,
            byte[] recordKey,
            StoredRecord record,
            RecordLookup current,
            ReadView snapshot) {
        // Add the listing entry before the record, so that any key that a point read finds also
        // appears in listings.
        if (!(current instanceof RecordLookup.Found)) {
            group.setListed(KeyCodec.listingKeyOf(recordKey), true);
        }
        group.put(key, recordKey, record, current);
        idSpaceWarnings.onStored(key, record.siblings());
        ChangeIndex changes = changeIndexFor(key, snapshot);
        if (changes != null && !record.siblings().equals(current.siblings())) {
            changes.moveToEnd(key, false, Stamp.of(key, record.siblings()));
        }
        moveExpiry(
                recordKey,
                current.siblings().nextExpiryMillis(),
                record.siblings().nextExpiryMillis());
        updateFoldIndex(recordKey, current, record, snapshot);
        if (Purge.isCandidate(record, settings.maxPrunableEntries())) {
            sideTransaction(snapshot).indexForPurge(key, recordKey, record);
        } else if (current instanceof RecordLookup.Corrupt
                || (current instanceof RecordLookup.Found(StoredRecord before)
                        && Purge.isCandidate(before, settings.maxPrunableEntries()))) {
            sideTransaction(snapshot).removeFromPurgeIndex(recordKey);
        }
    }

    /** Merges rejected because replicas disagreed under the same context. */
    public LongAdder divergedCount() {
        return divergedCount;
    }
}
