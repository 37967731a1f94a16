package coterie.storage.table;

import coterie.ring.Key;
import coterie.ring.PartitionId;
import coterie.ring.Partitioner;
import coterie.storage.Cell;
import coterie.storage.ChangePosition;
import coterie.storage.DotSource;
import coterie.storage.IndexStep;
import coterie.storage.Stamp;
import coterie.storage.binary.MalformedException;
import coterie.storage.binary.Output;
import coterie.storage.codec.CellCodec;
import coterie.storage.codec.ChangeCodec;
import coterie.storage.codec.KeyCodec;
import coterie.storage.codec.RecordCodec;
import coterie.storage.version.Siblings;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/** Maintains {@link ShardTable#CHANGES} during one turn of the shard's writer. */
public final class ChangeIndex {
    /** A consumer whose position is from an earlier run reads this shard from the start. */
    static final int MAX_RUNS = 64;

    private static final long MAX_STEP_BYTES = 4L << 20;

    private final Rows rows;
    private final ChangeRows reader;
    private final Supplier<RowChanges> changes;
    private final Partitioner partitioner;
    private final DotSource positions;
    private final long run;
    private final Map<String, Boolean> hasFeed = new HashMap<>();
    private boolean hasRun;

    /**
     * @param rows including all earlier changes
     * @param run the random number of this start of the shard
     */
    public ChangeIndex(
            Rows rows,
            Supplier<RowChanges> changes,
            Partitioner partitioner,
            DotSource positions,
            long run) {
        this.rows = rows;
        this.reader = new ChangeRows(rows);
        this.changes = changes;
        this.partitioner = partitioner;
        this.positions = positions;
        this.run = run;
    }

    /** Moves the key's row to the end, if its bucket has a feed. */
    public void move(Key key, boolean ofCells, Stamp stamp) {
        if (hasFeed.computeIfAbsent(key.bucket(), this::readsFeed)) {
            append(key, ofCells, stamp);
        }
    }

    private boolean readsFeed(String bucket) {
        ChangeRows.Feed feed = reader.feed(bucket);
        return feed != null && feed.id() != 0;
    }

    private void append(Key key, boolean ofCells, Stamp stamp) {
        if (stamp.equals(Stamp.NONE)) {
            return;
        }
        byte[] byKey = ChangeRows.byKey(key, ofCells);
        boolean _ = removeByPosition(key, ofCells, byKey);
        long position = positions.next();
        noteRun(position);
        Output out = new Output();
        ChangeCodec.put(out, stamp);
        out.bytes(key.bytes());
        put(ChangeRows.byPosition(key.bucket(), ofCells, position), out);
        out.clear();
        out.u64(position);
        ChangeCodec.put(out, stamp);
        put(byKey, out);
    }

    public void remove(Key key, boolean ofCells) {
        byte[] byKey = ChangeRows.byKey(key, ofCells);
        if (removeByPosition(key, ofCells, byKey)) {
            changes.get().remove(ShardTable.CHANGES, byKey);
        }
    }

    private boolean removeByPosition(Key key, boolean ofCells, byte[] byKey) {
        ChangeRows.Place place = reader.place(byKey);
        if (place != null) {
            changes.get()
                    .remove(
                            ShardTable.CHANGES,
                            ChangeRows.byPosition(key.bucket(), ofCells, place.position()));
        }
        return place != null;
    }

    private void put(byte[] key, Output value) {
        changes.get().put(ShardTable.CHANGES, key, CellCodec.encode(value.toBytes()));
    }

    /** Checked in each turn, because the commit that first noted the run may have failed. */
    private void noteRun(long position) {
        if (hasRun) {
            return;
        }
        hasRun = true;
        List<ChangePosition> runs = reader.runs();
        if (runs.isEmpty() || runs.getLast().run() != run) {
            Output out = new Output();
            runs.stream()
                    .skip(Math.max(0, runs.size() + 1 - MAX_RUNS))
                    .forEach(one -> ChangeCodec.put(out, one));
            ChangeCodec.put(out, new ChangePosition(run, position));
            put(ChangeRows.RUNS, out);
        }
    }

    /** Returns whether no further step is needed. */
    public boolean apply(IndexStep step) {
        hasFeed.remove(step.bucket());
        if (step.feedId() == 0) {
            return clear(step.bucket());
        }
        ChangeRows.Feed feed = reader.feed(step.bucket());
        if (feed == null || feed.id() != step.feedId()) {
            feed = new ChangeRows.Feed(step.feedId(), 0, new byte[0]);
        } else if (feed.isIndexed(partitioner)) {
            return true;
        }
        feed = backfill(step, feed);
        put(step.bucket(), feed);
        return feed.isIndexed(partitioner);
    }

    private void put(String bucket, ChangeRows.Feed feed) {
        Output out = new Output();
        out.u64(feed.id());
        out.u16(feed.list());
        out.bytes(feed.after());
        put(ChangeRows.prefix(ChangeRows.FEED, bucket).toBytes(), out);
    }

    private ChangeRows.Feed backfill(IndexStep step, ChangeRows.Feed from) {
        ChangeRows.Feed feed = from;
        long bytes = 0;
        for (int left = IndexStep.MAX_ROWS; left > 0 && !feed.isIndexed(partitioner); left--) {
            PartitionId partition = PartitionId.of(feed.list() / 2);
            boolean ofCells = feed.list() % 2 == 1;
            byte[] prefix = RowKeys.listing(partition, step.bucket(), new byte[0]);
            List<byte[]> listed =
                    keys(
                            ofCells ? ShardTable.CELL_LISTING : ShardTable.LISTING,
                            prefix,
                            RowKeys.listing(partition, step.bucket(), feed.after()),
                            left);
            for (byte[] row : listed) {
                if (bytes >= MAX_STEP_BYTES) {
                    return feed;
                }
                byte[] key = Arrays.copyOfRange(row, prefix.length, row.length);
                bytes += index(step, row, ofCells);
                feed = new ChangeRows.Feed(feed.id(), feed.list(), key);
            }
            if (listed.size() < left) {
                feed = new ChangeRows.Feed(feed.id(), feed.list() + 1, new byte[0]);
            }
            left -= listed.size();
        }
        return feed;
    }

    /** Returns the bytes read. A corrupt key gets its row when it is repaired. */
    private long index(IndexStep step, byte[] listingKey, boolean ofCells) {
        try {
            Key key = KeyCodec.decodeListingKey(ByteBuffer.wrap(listingKey));
            PartitionId partition = partitioner.of(key);
            if (ofCells) {
                Cell cell = CellRows.get(rows, partition, key);
                append(key, true, step.stampOfCell().apply(cell));
                return cell.sizeBytes();
            }
            ByteBuffer row = rows.get(ShardTable.RECORDS, KeyCodec.recordKey(partition, key));
            Siblings siblings = row == null ? Siblings.NONE : RecordCodec.decode(row).siblings();
            append(key, false, Stamp.of(key, siblings));
            return siblings.sizeBytes();
        } catch (MalformedException e) {
            rows.damaged(ShardTable.RECORDS, e);
            return 0;
        }
    }

    /**
     * The rows by key go first. One that outlived its row by position would claim that a consumer
     * has passed a row that it never saw.
     */
    private boolean clear(String bucket) {
        for (int kind : List.of(ChangeRows.BY_KEY, ChangeRows.BY_POSITION)) {
            List<byte[]> some =
                    keys(
                            ShardTable.CHANGES,
                            ChangeRows.prefix(kind, bucket).toBytes(),
                            null,
                            IndexStep.MAX_ROWS);
            if (!some.isEmpty()) {
                some.forEach(key -> changes.get().remove(ShardTable.CHANGES, key));
                put(bucket, new ChangeRows.Feed(0, 0, new byte[0]));
                return false;
            }
        }
        changes.get()
                .remove(ShardTable.CHANGES, ChangeRows.prefix(ChangeRows.FEED, bucket).toBytes());
        return true;
    }

    private List<byte[]> keys(ShardTable table, byte[] prefix, byte @Nullable [] after, int most) {
        List<byte[]> keys = new ArrayList<>();
        rows.walk(
                table,
                prefix,
                after,
                (key, _) -> {
                    keys.add(new byte[key.remaining()]);
                    key.get(key.position(), keys.getLast());
                    return keys.size() < most;
                });
        return keys;
    }
}
