package coterie.storage.core;

import coterie.ring.Partitioner;
import coterie.storage.codec.MalformedException;
import coterie.storage.log.CommitLog;
import coterie.storage.log.Tail;
import coterie.storage.table.CellRows;
import coterie.storage.table.SideReader;
import coterie.storage.table.Table;
import java.io.IOException;
import org.jspecify.annotations.Nullable;

/**
 * Brings into the tables what the commit log holds beyond it, when a shard is opened. The log's
 * rows are whole states of their keys, so that to bring one twice does no harm: a crash meanwhile
 * costs nothing but the work. They gather in a memtable as they did the first time, so that a page
 * is written once for all of its keys' updates in it.
 *
 * <p>What was acknowledged and cannot be read is damage. The shard goes on with all that can be,
 * and as one that may have forgotten what it held, until the other replicas have been asked. It
 * loses the partitions' own cells, by which their user notices that cells may be out of date.
 */
final class Recovery {

    /** About the most that one transaction writes, so that a disk with little room takes it. */
    static final long MAX_BATCH_BYTES = 16L << 20;

    private final Tables tables;
    private final CommitLog log;
    private final Space space;
    private final Partitioner partitioner;
    private final System.Logger reports;
    private final long memoryBytes;
    private final KeyedHash hash;
    private Memtable rows;

    /**
     * Opens nothing yet.
     *
     * @param space whose reserve is given up where the disk is too full for what the log holds
     * @param memoryBytes how much may gather before it goes into the tables
     */
    Recovery(
            Tables tables,
            CommitLog log,
            Space space,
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
            return stored;
        }
        Tail tail = stored == null ? log.latest() : log.tail(stored.run(), stored.commits());
        ShardState last = replay(tail, stored);
        if (stored != null && last != null) {
            return last;
        }
        return hasCells() ? commit(last, anew(last), true) : anew(last);
    }

    private boolean hasCells() {
        try (ReadView view = tables.writing().renew()) {
            return partitioner.all().stream()
                    .anyMatch(one -> view.get(Table.CELLS, CellRows.ownKey(one)) != null);
        }
    }

    /**
     * A shard that is new, or whose state or log is damaged. Its numbers go on above all that its
     * tables know, since they may hold rows of entries that are lost.
     */
    private ShardState anew(@Nullable ShardState last) {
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
        tail.sync();
        for (long number : tail.numbers()) {
            try {
                last = LogEntry.decode(tail.read(number), rows::put);
            } catch (MalformedException e) {
                reports.log(System.Logger.Level.ERROR, "entry " + number + " of the log", e);
                damaged = true;
            }
            if (last != null && rows.bytes() >= memoryBytes) {
                storeRows(last);
            }
        }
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
        return commit(last, damaged ? anew(last) : last, damaged || stored == null);
    }

    /**
     * Stores what has gathered, and at last a state. Until then the old one stays, so that a start
     * after another crash finds the same entries and the same damage.
     */
    private ShardState commit(@Nullable ShardState last, ShardState state, boolean damaged)
            throws IOException {
        if (damaged) {
            partitioner.all().forEach(one -> rows.put(Table.CELLS, CellRows.ownKey(one), null));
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

    private void withReserve(Host.Work commit) throws IOException {
        try {
            commit.run();
        } catch (IOException e) {
            if (!Room.explains(space, e)) {
                throw e;
            }
            space.releaseReserve();
            log.shrink();
            commit.run();
        }
    }
}
