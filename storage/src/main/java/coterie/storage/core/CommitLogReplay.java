package coterie.storage.core;

import coterie.ring.Partitioner;
import coterie.storage.RecordLookup;
import coterie.storage.binary.MalformedException;
import coterie.storage.log.CommitLog;
import coterie.storage.log.Tail;
import coterie.storage.table.CellRows;
import coterie.storage.table.ShardTable;
import coterie.storage.table.SideReader;
import coterie.storage.version.Siblings;
import coterie.storage.version.SiblingsDelta;
import java.io.IOException;
import org.jspecify.annotations.Nullable;

/**
 * Replays the unflushed part of the commit log into the tables when a shard opens. Each logged row
 * is the complete state of its key, or follows one that is, so replay is idempotent, and a crash
 * during replay only repeats work. The rows are buffered in a memtable as they were originally, so
 * that a page is written once for all updates to its keys.
 *
 * <p>An acknowledged entry that cannot be read is corruption. The shard then continues with the
 * readable data, and counts as having possibly lost data until the other replicas have been
 * consulted. It also drops the per-partition cells, which tells their user that cells may be stale.
 */
final class CommitLogReplay {

    /** About the most that one transaction writes, so that a disk with little room takes it. */
    static final long MAX_BATCH_BYTES = 16L << 20;

    private final Tables tables;
    private final CommitLog log;
    private final DiskSpace space;
    private final Partitioner partitioner;
    private final System.Logger reports;
    private final long memoryBytes;
    private final KeyedHash hash;
    private final TreeRecovery trees;
    private Memtable rows;
    private boolean lacksValues;

    /**
     * Opens nothing yet.
     *
     * @param space whose reserve is given up where the disk is too full for what the log holds
     * @param memoryBytes how much may gather before it goes into the tables
     */
    CommitLogReplay(
            Tables tables,
            CommitLog log,
            DiskSpace space,
            Partitioner partitioner,
            long memoryBytes,
            KeyedHash hash,
            System.Logger reports) {
        this.tables = tables;
        this.log = log;
        this.space = space;
        this.partitioner = partitioner;
        this.reports = reports;
        this.memoryBytes = memoryBytes;
        this.hash = hash;
        this.trees = new TreeRecovery(tables, partitioner, reports);
        this.rows = new Memtable(hash);
    }

    /**
     * Brings in the log's last entries, and says in what state the shard is.
     *
     * @throws IOException if the log cannot be read, or there is no room
     */
    ShardState recover() throws IOException {
        ShardState stored = tables.readState();
        if (stored != null && stored.clean()) {
            trees.afterShutdown(stored);
            return stored;
        }
        Tail tail = stored == null ? log.latest() : log.tail(stored.run(), stored.commits());
        tail.sync();
        if (stored != null) {
            trees.afterCrash(stored, tail);
        }
        ShardState last = replay(tail, stored);
        if (stored != null && last != null) {
            if (last.run() != stored.run()) {
                trees.discard();
            }
            return last;
        }
        return hasCells() ? commit(last, fromScratch(last), true) : fromScratch(last);
    }

    /** The Merkle trees, after {@link #recover}. */
    TreeUpdater trees() {
        return trees.trees();
    }

    private boolean hasCells() {
        try (ReadView view = tables.writing().renew()) {
            return partitioner.all().stream()
                    .anyMatch(one -> view.get(ShardTable.CELLS, CellRows.ownKey(one)) != null);
        }
    }

    /**
     * A shard that is new, or whose state or log is damaged. Its numbers go on above all that its
     * tables know, since they may hold rows of entries that are lost.
     */
    private ShardState fromScratch(@Nullable ShardState last) {
        long above;
        try (ReadView view = tables.writing().renew()) {
            above = SideReader.greatestNumber(view);
        }
        if (last != null) {
            above = Math.max(above, Math.max(last.sequence(), last.commits()));
        }
        return new ShardState(0, above, false, above, true, 0);
    }

    private @Nullable ShardState replay(Tail tail, @Nullable ShardState stored) throws IOException {
        ShardState last = stored;
        boolean damaged = tail.isDamaged();
        for (long number : tail.numbers()) {
            try {
                last = LogEntry.decode(tail.read(number), this::complete, rows::put);
            } catch (MalformedException e) {
                reports.log(System.Logger.Level.ERROR, "entry " + number + " of the log", e);
                damaged = true;
            }
            if (last != null && rows.bytes() >= memoryBytes) {
                storeRows(last);
            }
        }
        damaged |= lacksValues;
        // The last entry may have been cut short by the crash, unless a drain had begun with it.
        damaged |= last != null && last.commits() < tables.readUnfinished();
        if (last == null || (tail.numbers().isEmpty() && !damaged)) {
            return last;
        }
        if (damaged) {
            tables.damaged().increment();
            reports.log(
                    System.Logger.Level.ERROR,
                    "the commit log is corrupt, and this node may have lost acknowledged writes; it"
                            + " will repair from the other replicas");
        }
        reports.log(
                System.Logger.Level.INFO,
                "replayed " + tail.numbers().size() + " groups of updates from the commit log");
        return commit(last, damaged ? fromScratch(last) : last, damaged || stored == null);
    }

    /** The key's previous record was replayed too, unless a part of the log is lost. */
    private @Nullable Siblings complete(byte[] recordKey, SiblingsDelta delta) {
        RecordLookup previous = rows.record(recordKey);
        if (previous == null) {
            try (ReadView view = tables.writing().renew()) {
                previous = view.record(recordKey);
            }
        }
        Siblings whole = delta.complete(previous.siblings());
        boolean isWhole = whole != null && whole.values().size() == delta.outline().values().size();
        lacksValues |= !isWhole;
        return isWhole ? whole : null;
    }

    /**
     * Stores what has gathered, and at last a state. Until then the old one stays, so that a start
     * after another crash finds the same entries and the same damage.
     */
    private ShardState commit(@Nullable ShardState last, ShardState state, boolean damaged)
            throws IOException {
        if (damaged) {
            partitioner
                    .all()
                    .forEach(one -> rows.put(ShardTable.CELLS, CellRows.ownKey(one), null));
        }
        storeRows(last);
        ShardState stored = damaged ? state.asStartedEmpty() : state;
        withReserve(() -> tables.commitState(stored));
        return stored;
    }

    /**
     * @param last the state after the last entry that has gathered, or null if there was none
     */
    private void storeRows(@Nullable ShardState last) throws IOException {
        Memtable.Batch batch = rows.batch();
        long unfinished = Math.max(tables.readUnfinished(), last == null ? 0 : last.commits());
        for (int stored = 0; stored < batch.size(); ) {
            int from = stored;
            int to = batch.endWithin(from, MAX_BATCH_BYTES);
            withReserve(() -> tables.commitPiece(into -> batch.store(from, to, into), unfinished));
            stored = to;
        }
        rows = new Memtable(hash);
    }

    private void withReserve(EngineRuntime.Work commit) throws IOException {
        try {
            commit.run();
        } catch (IOException e) {
            if (!DiskSpaceGuard.explains(space, e)) {
                throw e;
            }
            space.releaseReserve();
            log.shrink();
            commit.run();
        }
    }
}
