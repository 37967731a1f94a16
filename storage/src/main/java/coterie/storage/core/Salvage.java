package coterie.storage.core;

import coterie.ring.PartitionId;
import coterie.ring.Partitioner;
import coterie.storage.binary.MalformedException;
import coterie.storage.core.SalvagedChecksums.Verdict;
import coterie.storage.core.runtime.DiskSpace;
import coterie.storage.core.runtime.StorageSettings;
import coterie.storage.core.tables.KeyedHash;
import coterie.storage.core.tables.ShardState;
import coterie.storage.core.tables.SortedTables;
import coterie.storage.core.tables.Tables;
import coterie.storage.core.tables.TreeCheckpoint;
import coterie.storage.core.write.CommitLogReplay;
import coterie.storage.log.CommitLog;
import coterie.storage.log.LogMark;
import coterie.storage.log.LogTail;
import coterie.storage.row.LossMarker;
import coterie.storage.row.PendingRepair;
import coterie.storage.scan.ShardTable;
import coterie.storage.table.RegisterRowReader;
import coterie.storage.table.RowKeys;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.ByteBuffer;
import java.util.Arrays;
import java.util.List;
import java.util.SortedMap;
import java.util.SortedSet;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.function.ToLongFunction;
import java.util.random.RandomGenerator;
import org.jspecify.annotations.Nullable;

/**
 * Builds new tables from what can be verified in a corrupt shard's tables and in its commit log.
 *
 * <p>It reduces all corruption to the two kinds that a running shard repairs. A row whose key is
 * known becomes a <em>corrupt row</em> ({@link TableSalvage}). A partition that may lack other rows
 * has <em>lost writes</em>: its records are compared with all replicas, or its Paxos votes are
 * discarded. Nothing is copied from tables that may be rolled back, because they may hold values
 * whose tombstones have been purged. Only an export may ask for their rows.
 */
public final class Salvage {

    /**
     * The shard to salvage.
     *
     * @param partitions all that map to the shard
     * @param hasChecksums whether its directory's format has them
     * @param registerExpiry the expiry of a register's content, which the storage cannot read
     * @param keepsOutdatedRows whether to copy tables that may be rolled back; no node may run on
     *     the result
     */
    public record Shard(
            Partitioner partitioner,
            List<PartitionId> partitions,
            StorageSettings settings,
            boolean hasChecksums,
            ToLongFunction<byte[]> registerExpiry,
            long wallMillis,
            RandomGenerator random,
            boolean keepsOutdatedRows) {}

    /**
     * What a salvage has saved and lost.
     *
     * @param rows the intact records, registers and hints
     * @param corruptRows those of which only the key is known
     * @param lostRecords the partitions that lack records whose keys are unknown
     * @param lostVotes the partitions that may lack registers whose keys are unknown
     * @param mayBeOutdated whether the tables may be rolled back
     */
    public record Result(
            long rows,
            long corruptRows,
            SortedSet<PartitionId> lostRecords,
            SortedSet<PartitionId> lostVotes,
            boolean mayBeOutdated) {}

    private static final System.Logger LOG = System.getLogger(Salvage.class.getName());

    private final Shard shard;
    private final DamagedTables damaged;
    private final CommitLog log;
    private final Tables tables;
    private final BatchedTables copy;
    private final BatchedTables scratch;
    private final SalvagedChecksums checksums;
    private final SortedSet<PartitionId> toCompare = new TreeSet<>();
    private final SortedSet<PartitionId> lostRecords = new TreeSet<>();
    private final SortedSet<PartitionId> lostVotes = new TreeSet<>();
    private @Nullable ShardState storedState;
    private boolean isStateVerified;

    /**
     * False if the tables may be rolled back. Any marker of an earlier loss in them is then not
     * trusted to have survived, so the salvage cannot rule out lost records with N = 1.
     */
    private boolean areTablesCurrent;

    private Salvage(
            Shard shard,
            DamagedTables damaged,
            CommitLog log,
            SortedTables target,
            SortedTables scratch) {
        this.shard = shard;
        this.damaged = damaged;
        this.log = log;
        this.tables = new Tables(target, LOG);
        this.copy = new BatchedTables(target, tables.checksums()::commit);
        this.scratch = new BatchedTables(scratch, scratch::commit);
        this.checksums = new SalvagedChecksums(damaged, this.scratch);
    }

    /**
     * Fills the target as a clean shutdown would have left it. It changes neither the corrupt
     * tables nor the log's entries, so it can be interrupted and repeated.
     *
     * @param target empty tables, with the corrupt shard's log and disk space
     * @param scratch empty tables for temporary rows, which keep the memory bounded
     */
    public static Result run(
            Shard shard, DamagedTables damaged, Engine.Disk target, SortedTables scratch)
            throws IOException {
        CommitLog log = CommitLog.open(target.log());
        try {
            return new Salvage(shard, damaged, log, target.tables(), scratch).run(target.space());
        } catch (UncheckedIOException e) {
            throw new IOException(e.getMessage(), e);
        } finally {
            log.close();
        }
    }

    private Result run(DiskSpace space) throws IOException {
        if (shard.hasChecksums()) {
            tables.checksums().enable(shard.random().nextLong());
        }
        LogMark mark = log.markAtStart();
        long released = mark == null ? 0 : mark.released();
        damaged.forEachRow(ShardTable.SHARD, this::onStateRow);
        ShardState state = stateIfCurrent(released);
        if (state != null) {
            areTablesCurrent = true;
            copyTables();
        } else {
            state =
                    new ShardState(
                            0,
                            0,
                            false,
                            released,
                            true,
                            mark == null ? 0 : log.runThatContinues(released));
            lostRecords.addAll(shard.partitions());
            if (shard.keepsOutdatedRows()) {
                copyTables();
            } else {
                lostVotes.addAll(shard.partitions());
            }
        }
        copy.flush();
        tables.write(state, _ -> {});
        KeyedHash hash = new KeyedHash(shard.random().nextLong());
        CommitLogReplay replay =
                new CommitLogReplay(
                        tables,
                        log,
                        space,
                        shard.partitioner(),
                        shard.settings().memtableBytes(),
                        hash,
                        shard.settings().registerDigester(),
                        LOG);
        if (shard.keepsOutdatedRows() && !areTablesCurrent) {
            replay.ignoreLostEntries();
        }
        state = replay.recoverFrom(state);
        // Continue at least from the last synced commit. Peers check the sum of the shards' commit
        // numbers, so a lower one would look like a rollback of the whole node.
        return finish(state, Math.max(state.commitNumber(), mark == null ? 0 : mark.synced()));
    }

    /** Returns the state from which the log continues, or null if the tables may be rolled back. */
    private @Nullable ShardState stateIfCurrent(long released) throws IOException {
        ShardState stored = storedState;
        if (stored != null && stored.commitNumber() >= released) {
            return stored;
        }
        if (!damaged.mayLackLastTransaction()) {
            // The stored state is missing or too old. If it matches its checksum, the tables really
            // are rolled back. Otherwise only the state may be corrupt, and the saved Merkle trees
            // can still show that the tables are current.
            boolean isCurrent =
                    !isStateVerified
                            && log.markAtStart() != null
                            && lastCommitOfTrees() >= released;
            return isCurrent
                    ? new ShardState(0, 0, false, released, true, log.runThatContinues(released))
                    : null;
        }
        if (stored == null) {
            return null;
        }
        LogTail tail = log.tail(stored.runId(), stored.commitNumber());
        if (tail.entryNumbers().isEmpty() && stored.commitNumber() + 1 == released) {
            // The lost transaction was a start or a shutdown, which changes no row.
            return new ShardState(
                    0,
                    stored.sequence(),
                    false,
                    released,
                    stored.mayHaveLostData(),
                    log.runThatContinues(released));
        }
        // The lost transaction was part of a flush. The replay repeats it if the log still has all
        // entries up to the last released one.
        return !tail.hasGap() && tail.entryNumbers().contains(released) ? stored : null;
    }

    private void onStateRow(byte[] key, byte[] value) {
        Verdict verdict = checksums.judge(ShardTable.SHARD, key, value);
        if (Arrays.equals(key, Tables.PARTIAL_FLUSH_KEY)) {
            copy.put(ShardTable.SHARD, key, value);
            return;
        }
        try {
            storedState = ShardState.decode(ByteBuffer.wrap(value));
            isStateVerified = verdict == Verdict.VERIFIED;
        } catch (MalformedException _) {
            // Continue without the state. The saved Merkle trees may still tell how old the tables
            // are.
        }
    }

    /**
     * Returns the last commit that the verified Merkle trees reflect, or -1. Every flush saves the
     * trees, so this tells the age of tables that have lost their state.
     */
    private long lastCommitOfTrees() {
        SortedMap<byte[], ByteBuffer> rows = new TreeMap<>(Arrays::compareUnsigned);
        damaged.forEachRow(
                ShardTable.TREES,
                (key, value) -> {
                    if (checksums.judge(ShardTable.TREES, key, value) == Verdict.VERIFIED) {
                        rows.put(key, ByteBuffer.wrap(value));
                    }
                });
        return TreeCheckpoint.lastCommit(rows, shard.partitions());
    }

    private void copyTables() {
        copy(
                ShardTable.RECORDS,
                (from, to, isCertain) ->
                        (isCertain ? lostRecords : toCompare).addAll(between(from, to)));
        // Discard a partition's votes even if only its checksums are missing. Nothing else can
        // prove that a register holds the latest vote, and a stale one would break Paxos.
        copy(ShardTable.REGISTERS, (from, to, _) -> lostVotes.addAll(between(from, to)));
        copy(ShardTable.HINTS, (_, _, _) -> toCompare.addAll(shard.partitions()));
        damaged.forEachRow(
                ShardTable.PENDING_REPAIRS,
                (key, value) -> {
                    if (checksums.judge(ShardTable.PENDING_REPAIRS, key, value)
                            == Verdict.VERIFIED) {
                        copy.put(ShardTable.PENDING_REPAIRS, key, value);
                    } else {
                        toCompare.addAll(between(key, key));
                    }
                });
        checksums.findGaps(
                ShardTable.PENDING_REPAIRS,
                copy,
                (from, to, _) -> toCompare.addAll(between(from, to)));
    }

    private void copy(ShardTable table, SalvagedChecksums.GapListener listener) {
        new TableSalvage(table, damaged, checksums, copy, scratch, shard.partitioner())
                .run(isStateVerified && checksums.isIntact(), listener);
    }

    /** The partitions of a range of keys that begin with their partition. */
    private List<PartitionId> between(byte[] from, byte @Nullable [] to) {
        int first = ByteBuffer.wrap(Arrays.copyOf(from, Short.BYTES)).getChar();

        return shard.partitions().stream()
                .filter(partition -> partition.value() >= first)
                .filter(partition ->
                        to == null || Arrays.compareUnsigned(RowKeys.partition(partition), to) < 0)
                .toList();
    }

    /**
     * Rebuilds the indexes, records the losses and stores the final state. This must follow the
     * replay, which could otherwise write back the row of a partition whose votes were discarded,
     * or leave an index with only the logged rows.
     */
    private Result finish(ShardState replayed, long commit) throws IOException {
        tables.checksums()
                .commit(transaction -> {
                    IndexBuilder.DERIVED.forEach(transaction::clear);
                    lostVotes.forEach(partition ->
                            transaction.remove(
                                    ShardTable.REGISTERS,
                                    RegisterRowReader.partitionRowKey(partition)));
                });
        IndexBuilder indexes = new IndexBuilder(copy, shard, commit, replayed.sequence());
        indexes.run();
        toCompare.addAll(lostRecords);
        for (PartitionId partition : lostRecords) {
            for (PendingRepair marker :
                    LossMarker.forUnknownKeys(
                            partition,
                            log.hasSingleCopyRecords(),
                            log.markAtStart() != null && areTablesCurrent)) {
                copy.put(
                        ShardTable.PENDING_REPAIRS,
                        RowKeys.pendingRepair(marker),
                        RowKeys.encodeLong(commit));
            }
        }
        for (PartitionId partition : toCompare) {
            copy.put(
                    ShardTable.PENDING_REPAIRS,
                    RowKeys.pendingRepair(PendingRepair.withUnknownPeer(partition)),
                    RowKeys.encodeLong(commit));
        }
        copy.flush();
        tables.commit(
                _ -> {},
                new ShardState(
                        shard.random().nextLong(),
                        indexes.sequence(),
                        true,
                        commit,
                        replayed.mayHaveLostData(),
                        shard.random().nextLong()));
        return new Result(
                indexes.rows(), indexes.corruptRows(), lostRecords, lostVotes, !areTablesCurrent);
    }
}
