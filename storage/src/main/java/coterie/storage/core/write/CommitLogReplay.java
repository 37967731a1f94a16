package coterie.storage.core.write;

import coterie.ring.PartitionId;
import coterie.ring.Partitioner;
import coterie.storage.binary.MalformedException;
import coterie.storage.codec.KeyCodec;
import coterie.storage.core.memtable.LogEntry;
import coterie.storage.core.memtable.Memtable;
import coterie.storage.core.memtable.RecordPatch;
import coterie.storage.core.runtime.DiskSpace;
import coterie.storage.core.runtime.EngineRuntime;
import coterie.storage.core.tables.CorruptShardException;
import coterie.storage.core.tables.KeyedHash;
import coterie.storage.core.tables.ReadView;
import coterie.storage.core.tables.RowRules;
import coterie.storage.core.tables.ShardState;
import coterie.storage.core.tables.SortedTables;
import coterie.storage.core.tables.Tables;
import coterie.storage.core.tables.TreeCheckpoint;
import coterie.storage.core.trees.TreeRecovery;
import coterie.storage.log.CommitLog;
import coterie.storage.log.LogMark;
import coterie.storage.log.LogTail;
import coterie.storage.row.LossMarker;
import coterie.storage.row.PendingRepair;
import coterie.storage.row.RecordLookup;
import coterie.storage.row.RegisterDigester;
import coterie.storage.row.StoredRecord;
import coterie.storage.scan.ShardTable;
import coterie.storage.table.RegisterRowReader;
import coterie.storage.table.Row;
import coterie.storage.table.RowKeys;
import coterie.storage.table.SideTableReader;
import coterie.storage.version.Siblings;
import coterie.storage.version.SiblingsDelta;
import java.io.IOException;
import java.nio.ByteBuffer;
import org.jspecify.annotations.Nullable;

/**
 * Replays the unflushed part of the commit log into the tables when a shard opens. Each logged row
 * is either its key's complete state or a delta on an earlier logged row, so replay is idempotent,
 * and a crash during replay only repeats work. The rows are buffered in a memtable, so that a page
 * is written once for all updates to its keys.
 *
 * <p>An acknowledged entry that cannot be read is corruption. The shard then continues with the
 * readable data, and counts as having possibly lost data until the other replicas have been
 * consulted. It also deletes the partition-wide rows of the register table, which signals to the
 * replication layer that strong keys may be stale.
 */
public final class CommitLogReplay {

    /**
     * The approximate size limit of a transaction, so that replay succeeds on a nearly full disk.
     */
    public static final long MAX_BATCH_BYTES = 16L << 20;

    private final Tables tables;
    private final CommitLog commitLog;
    private final DiskSpace diskSpace;
    private final Partitioner partitioner;
    private final System.Logger logger;
    private final long maxMemtableBytes;
    private final KeyedHash hash;
    private final TreeRecovery treeRecovery;
    private Memtable memtable;
    private boolean hasIncompleteDelta;
    private boolean ignoresLostEntries;

    /**
     * @param diskSpace its reserve is released if the disk is too full for the replay
     * @param maxMemtableBytes the size at which buffered rows are written to the tables
     */
    public CommitLogReplay(
            Tables tables,
            CommitLog commitLog,
            DiskSpace diskSpace,
            Partitioner partitioner,
            long maxMemtableBytes,
            KeyedHash hash,
            RegisterDigester digester,
            System.Logger logger) {
        this.tables = tables;
        this.commitLog = commitLog;
        this.diskSpace = diskSpace;
        this.partitioner = partitioner;
        this.logger = logger;
        this.maxMemtableBytes = maxMemtableBytes;
        this.hash = hash;
        this.treeRecovery = new TreeRecovery(tables, partitioner, digester, logger);
        this.memtable = new Memtable(hash);
    }

    /**
     * Replays the unflushed entries, and returns the recovered state.
     *
     * @throws IOException if the log cannot be read, or the disk is full
     * @throws CorruptShardException if the tables lack entries that the log has released
     */
    public ShardState recover() throws IOException {
        ShardState storedState = tables.readState();
        requireReleasedEntries(storedState);
        return storedState == null
                ? new ShardState(0, 0, false, 0, true, 0)
                : recoverFrom(storedState);
    }

    /** Records that a shard which has run before has lost all its files. */
    public ShardState recoverMissingShard() throws IOException {
        ShardState empty = recover();
        logger.log(
                System.Logger.Level.ERROR,
                "the shard's files are missing; it will repair from the other replicas");
        return commit(empty, true);
    }

    /** Replays the entries after a state that the caller has checked. */
    public ShardState recoverFrom(ShardState storedState) throws IOException {
        if (storedState.isCleanShutdown()) {
            treeRecovery.recoverAfterShutdown(storedState);
            return storedState;
        }
        LogTail tail = commitLog.tail(storedState.runId(), storedState.commitNumber());
        tail.sync();
        treeRecovery.recoverAfterCrash(storedState, tail);
        ShardState lastState = replay(tail, storedState);
        if (lastState.runId() != storedState.runId()) {
            treeRecovery.discard();
        }
        return lastState;
    }

    /**
     * Makes the replay treat a log with missing entries as intact, so that it keeps the Paxos votes
     * and hints that it would otherwise discard. This is only for an export: no node may run on the
     * result, because those rows may be stale.
     */
    public void ignoreLostEntries() {
        ignoresLostEntries = true;
    }

    /**
     * Throws if the tables have lost their state, or are rolled back to before entries that the log
     * has released. Such tables, and the released entries that happen to survive, may hold values
     * whose tombstones have been purged since. Using them would bring deleted keys back.
     */
    private void requireReleasedEntries(@Nullable ShardState storedState) {
        LogMark mark = commitLog.markAtStart();
        if (storedState == null && (commitLog.wasUsed() || tables.usage().records() > 0)) {
            throw new CorruptShardException("it has lost the shard's state");
        }
        if (storedState != null && mark != null && storedState.commitNumber() < mark.released()) {
            throw new CorruptShardException(
                    "it has gone back from commit %s to commit %s, as in a copy of a running node's files"
                            .formatted(mark.released(), storedState.commitNumber()));
        }
    }

    /**
     * Whether the log ends before an entry that is known to have been synced. A crash can tear only
     * an unsynced entry, so a missing one that the log's mark or a started flush covers means that
     * the disk has lost data.
     */
    private boolean mayLackSyncedEntries(long lastEntry) {
        LogMark mark = commitLog.markAtStart();
        // Without a mark, the end of the log cannot be checked. That is normal after an older
        // release or a restore, which leave no checksums either. A shard that has checksums must
        // have lost its mark, so its log counts as incomplete.
        return lastEntry < tables.readPartialFlushCommit()
                || (mark == null ? tables.checksums().isEnabled() : lastEntry < mark.synced());
    }

    /**
     * Returns the last commit that the previous run reached, for the rollback check. If the shard
     * may have lost data, only the log's mark can tell that number, so without a mark the result is
     * 0, for unknown.
     */
    public long reachedCommitNumber(ShardState recovered) {
        return recovered.mayHaveLostData() && commitLog.markAtStart() == null
                ? 0
                : recovered.commitNumber();
    }

    /** The Merkle trees, after {@link #recover}. */
    public TreeCheckpoint.Trees trees() {
        return treeRecovery.trees();
    }

    /**
     * Returns the state for a shard whose log is corrupt. Its counters continue from the highest
     * sequence or commit number in the tables, which may contain rows from lost log entries.
     */
    private ShardState stateAfterDataLoss(ShardState lastState) {
        long highestCounter;
        try (ReadView view = tables.writerView().open()) {
            highestCounter = SideTableReader.maxStoredSequenceNumber(view);
        }
        highestCounter =
                Math.max(highestCounter, Math.max(lastState.sequence(), lastState.commitNumber()));
        // Resume at the commit number that the shard had reached, because peers compare the sum of
        // a node's commit numbers with what they last saw. A lower number would look like a
        // rollback of the other shards, and a higher one could hide a real rollback.
        LogMark mark = commitLog.markAtStart();
        long storedCommit = Math.max(lastState.commitNumber(), tables.readPartialFlushCommit());
        long commit = mark == null ? highestCounter : Math.max(storedCommit, mark.synced());
        return new ShardState(0, highestCounter, false, commit, true, 0);
    }

    private ShardState replay(LogTail tail, ShardState storedState) throws IOException {
        ShardState lastState = storedState;
        boolean isCorrupt = tail.hasGap();
        for (long entryNumber : tail.entryNumbers()) {
            try {
                lastState =
                        LogEntry.decode(
                                tail.read(entryNumber),
                                this::expandDelta,
                                this::applyPatch,
                                tail.hasGap() ? this::putAndList : memtable::put);
            } catch (MalformedException e) {
                logger.log(
                        System.Logger.Level.ERROR,
                        "cannot decode commit log entry " + entryNumber,
                        e);
                isCorrupt = true;
            }
            if (memtable.bytes() >= maxMemtableBytes) {
                storeRows(lastState);
            }
        }
        isCorrupt |= hasIncompleteDelta || mayLackSyncedEntries(lastState.commitNumber());
        isCorrupt &= !ignoresLostEntries;
        if (tail.entryNumbers().isEmpty() && !isCorrupt) {
            return lastState;
        }
        if (isCorrupt) {
            tables.corruptionCount().incrementAndGet();
            logger.log(
                    System.Logger.Level.ERROR,
                    "the commit log is corrupt, and this node may have lost acknowledged writes; it"
                            + " will repair from the other replicas");
        }
        logger.log(
                System.Logger.Level.INFO,
                "replayed "
                        + tail.entryNumbers().size()
                        + " groups of updates from the commit log");
        return commit(lastState, isCorrupt);
    }

    /**
     * Replays a row from a log that has a gap, and also adds its key to the listing index. Only the
     * entry that created the key has its listing row. If that entry is the lost one, listings would
     * otherwise miss the key.
     */
    private void putAndList(ShardTable table, byte[] key, @Nullable ByteBuffer value)
            throws MalformedException {
        memtable.put(table, key, value);
        ShardTable listing = RowRules.listingOf(table, key);
        if (listing != null && value != null) {
            memtable.put(listing, KeyCodec.listingKeyOf(key), Row.EMPTY.buffer());
        }
    }

    /**
     * Fills in a delta's omitted values from the key's previous record. Returns null if they are
     * missing because part of the log is lost.
     */
    private @Nullable Siblings expandDelta(byte[] recordKey, SiblingsDelta delta) {
        Siblings expanded = delta.fillInOmittedValues(previousSiblings(recordKey));
        boolean isComplete =
                expanded != null
                        && expanded.values().size() == delta.partialSiblings().values().size();
        hasIncompleteDelta |= !isComplete;
        return isComplete ? expanded : null;
    }

    private void applyPatch(byte[] recordKey, ByteBuffer patch) throws MalformedException {
        StoredRecord patched = RecordPatch.apply(patch, previousSiblings(recordKey));
        if (patched == null) {
            hasIncompleteDelta = true;
        } else {
            memtable.putRecord(recordKey, patched);
        }
    }

    private Siblings previousSiblings(byte[] recordKey) {
        RecordLookup buffered = memtable.record(recordKey);
        if (buffered != null) {
            return buffered.siblings();
        }
        try (ReadView view = tables.writerView().open()) {
            return view.record(recordKey).siblings();
        }
    }

    /**
     * Stores the buffered rows, and then the state. The old state remains until the end, so that a
     * restart after another crash finds the same entries and detects the same corruption.
     */
    private ShardState commit(ShardState lastState, boolean isCorrupt) throws IOException {
        if (isCorrupt) {
            partitioner
                    .all()
                    .forEach(partition ->
                            memtable.put(
                                    ShardTable.REGISTERS,
                                    RegisterRowReader.partitionRowKey(partition),
                                    null));
            for (PartitionId partition : partitioner.all()) {
                for (PendingRepair marker :
                        LossMarker.forUnknownKeys(
                                partition,
                                commitLog.hasSingleCopyRecords(),
                                commitLog.markAtStart() != null)) {
                    memtable.put(
                            ShardTable.PENDING_REPAIRS,
                            RowKeys.pendingRepair(marker),
                            ByteBuffer.wrap(RowKeys.encodeLong(lastState.commitNumber())));
                }
            }
        }
        storeRows(lastState);
        ShardState storedState = isCorrupt ? stateAfterDataLoss(lastState) : lastState;
        retryIfDiskFull(
                () -> tables.write(storedState, isCorrupt ? CommitLogReplay::dropHints : _ -> {}));
        return storedState;
    }

    /**
     * @param lastState the state after the last buffered entry
     */
    private void storeRows(ShardState lastState) throws IOException {
        Memtable.Batch batch = memtable.batch();
        long partialFlushCommit =
                Math.max(tables.readPartialFlushCommit(), lastState.commitNumber());
        for (int storedRows = 0; storedRows < batch.size(); ) {
            int from = storedRows;
            int to = batch.chunkEnd(from, MAX_BATCH_BYTES);
            retryIfDiskFull(() ->
                    tables.commitChunk(
                            transaction -> batch.store(from, to, transaction), partialFlushCommit));
            storedRows = to;
        }
        memtable = new Memtable(hash);
    }

    /**
     * Discards all hints after log entries were lost. A lost entry may have removed a delivered
     * hint, and its key may have been deleted and purged since. Delivering that hint again would
     * bring the value back.
     */
    private static void dropHints(SortedTables.Transaction transaction) {
        transaction.clear(ShardTable.HINTS);
        transaction.clear(ShardTable.HINT_ORDER);
    }

    private void retryIfDiskFull(EngineRuntime.DiskTask commit) throws IOException {
        try {
            commit.run();
        } catch (IOException e) {
            if (!DiskSpaceGuard.isDiskFullError(diskSpace, e)) {
                throw e;
            }
            diskSpace.releaseReserve();
            commitLog.freeDiskSpace();
            commit.run();
        }
    }
}
