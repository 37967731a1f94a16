package coterie.storage.core;

import coterie.ring.Partitioner;
import coterie.storage.codec.MalformedException;
import coterie.storage.log.CommitLog;
import coterie.storage.log.Tail;
import coterie.storage.table.CellRows;
import coterie.storage.table.Row;
import coterie.storage.table.SideReader;
import coterie.storage.table.Table;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.util.Arrays;
import java.util.EnumMap;
import java.util.Map;
import java.util.NavigableMap;
import java.util.TreeMap;
import org.jspecify.annotations.Nullable;

/**
 * Brings into the tables what the commit log holds beyond it, when a shard is opened. The log's
 * rows are whole states of their keys, so that to bring one twice does no harm: a crash meanwhile
 * costs nothing but the work.
 *
 * <p>What was acknowledged and cannot be read is damage. The shard goes on with all that can be,
 * and as one that may have forgotten what it held, until the other replicas have been asked. It
 * loses the partitions' own cells, by which their user notices that cells may be out of date.
 */
final class Recovery {

    /** The bytes of rows after which they are committed. */
    static final long MAX_BATCH_BYTES = 16L << 20;

    private final Tables tables;
    private final CommitLog log;
    private final Space space;
    private final Partitioner partitioner;
    private final System.Logger reports;
    private final Map<Table, NavigableMap<byte[], byte @Nullable []>> rows =
            new EnumMap<>(Table.class);
    private long bytes;

    /**
     * Opens nothing yet.
     *
     * @param space whose reserve is given up where the disk is too full for what the log holds
     */
    Recovery(
            Tables tables,
            CommitLog log,
            Space space,
            Partitioner partitioner,
            System.Logger reports) {
        this.tables = tables;
        this.log = log;
        this.space = space;
        this.partitioner = partitioner;
        this.reports = reports;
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
        return hasCells() ? commit(anew(last), true) : anew(last);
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
        for (long number : tail.numbers()) {
            try {
                last = LogEntry.decode(tail.read(number), this::take);
            } catch (MalformedException e) {
                reports.log(System.Logger.Level.ERROR, "entry " + number + " of the log", e);
                damaged = true;
            }
            if (last != null && bytes >= MAX_BATCH_BYTES) {
                // The state stays before the damage, so that it is found again after a crash.
                commit(damaged && stored != null ? stored : last, damaged || stored == null);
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
                    "the commit log is damaged, and acknowledged writes may be lost"
                            + " here; the other replicas will be asked");
        }
        reports.log(
                System.Logger.Level.INFO,
                tail.numbers().size() + " groups of updates were brought in from the commit log");
        return commit(damaged ? anew(last) : last, damaged || stored == null);
    }

    private void take(Table table, byte[] key, @Nullable ByteBuffer logged) {
        byte[] value = Row.copyOf(logged).value();
        rows.computeIfAbsent(table, _ -> new TreeMap<>(Arrays::compareUnsigned)).put(key, value);
        bytes += key.length + (value == null ? 0 : value.length);
    }

    private ShardState commit(ShardState state, boolean damaged) throws IOException {
        ShardState stored = damaged ? state.asStartedEmpty() : state;
        if (damaged) {
            partitioner.all().forEach(one -> take(Table.CELLS, CellRows.ownKey(one), null));
        }
        try {
            tables.commit(rows, stored);
        } catch (IOException e) {
            if (!space.isNoSpace(e)) {
                throw e;
            }
            space.releaseReserve();
            tables.commit(rows, stored);
        }
        rows.clear();
        bytes = 0;
        return stored;
    }
}
