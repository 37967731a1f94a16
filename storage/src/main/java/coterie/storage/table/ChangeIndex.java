package coterie.storage.table;

import coterie.ring.Key;
import coterie.ring.PartitionId;
import coterie.ring.Partitioner;
import coterie.storage.ChangeIndexStep;
import coterie.storage.binary.MalformedException;
import coterie.storage.binary.Output;
import coterie.storage.codec.ChangeCodec;
import coterie.storage.codec.KeyCodec;
import coterie.storage.codec.RecordCodec;
import coterie.storage.codec.RegisterRowCodec;
import coterie.storage.row.RegisterRow;
import coterie.storage.row.Stamp;
import coterie.storage.scan.ChangePosition;
import coterie.storage.scan.ShardTable;
import coterie.storage.update.DotSource;
import coterie.storage.version.Siblings;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.function.Supplier;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * Maintains the index behind change feeds, {@link ShardTable#CHANGES}, during one iteration of the
 * shard's writer.
 */
public final class ChangeIndex {
    /**
     * The number of process runs that are remembered. A consumer whose position is from an older
     * run reads this shard from the start.
     */
    static final int MAX_RUNS = 64;

    private static final long MAX_STEP_BYTES = 4L << 20;

    private final Rows rows;
    private final ChangeIndexRows reader;
    private final Supplier<RowChanges> changes;
    private final Partitioner partitioner;
    private final DotSource positionSource;
    private final long runId;
    private final Map<String, Boolean> hasFeedByBucket = new HashMap<>();
    private boolean isRunRecorded;

    /** Learns which keys a step is about to index, so that their pages can load together. */
    public interface UpcomingKeys {
        void expect(Stream<Key> keys, boolean areStrong);
    }

    /**
     * @param rows the current rows, including all earlier changes
     * @param runId the random id that the shard chose at start-up
     */
    public ChangeIndex(
            Rows rows,
            Supplier<RowChanges> changes,
            Partitioner partitioner,
            DotSource positionSource,
            long runId) {
        this.rows = rows;
        this.reader = new ChangeIndexRows(rows);
        this.changes = changes;
        this.partitioner = partitioner;
        this.positionSource = positionSource;
        this.runId = runId;
    }

    /** Moves the key's row to the end of the change index, if its bucket has a feed. */
    public void moveToEnd(Key key, boolean isStrong, Stamp stamp) {
        if (hasFeedByBucket.computeIfAbsent(key.bucket(), this::loadHasFeed)) {
            append(key, isStrong, stamp);
        }
    }

    private boolean loadHasFeed(String bucket) {
        ChangeIndexRows.IndexState indexState = reader.indexState(bucket);
        return indexState != null && indexState.feedId() != 0;
    }

    private void append(Key key, boolean isStrong, Stamp stamp) {
        if (stamp.equals(Stamp.NONE)) {
            return;
        }
        byte[] byKeyRowKey = ChangeIndexRows.byKey(key, isStrong);
        boolean _ = removeByPosition(key, isStrong, byKeyRowKey);
        long position = positionSource.nextCounter();
        recordProcessRun(position);
        Output out = new Output();
        ChangeCodec.encode(out, stamp);
        out.bytes(key.bytes());
        put(ChangeIndexRows.byPosition(key.bucket(), isStrong, position), out);
        out.clear();
        out.u64(position);
        ChangeCodec.encode(out, stamp);
        put(byKeyRowKey, out);
    }

    public void remove(Key key, boolean isStrong) {
        byte[] byKeyRowKey = ChangeIndexRows.byKey(key, isStrong);
        if (removeByPosition(key, isStrong, byKeyRowKey)) {
            changes.get().remove(ShardTable.CHANGES, byKeyRowKey);
        }
    }

    private boolean removeByPosition(Key key, boolean isStrong, byte[] byKeyRowKey) {
        ChangeIndexRows.KeyIndexEntry keyEntry = reader.keyEntry(byKeyRowKey);
        if (keyEntry != null) {
            changes.get()
                    .remove(
                            ShardTable.CHANGES,
                            ChangeIndexRows.byPosition(
                                    key.bucket(), isStrong, keyEntry.position()));
        }
        return keyEntry != null;
    }

    private void put(byte[] key, Output value) {
        changes.get().put(ShardTable.CHANGES, key, RegisterRowCodec.encode(value.toBytes()));
    }

    /**
     * Records the first position of this run. Every writer iteration checks again, because the
     * commit that first recorded the run may have failed.
     */
    private void recordProcessRun(long position) {
        if (isRunRecorded) {
            return;
        }
        isRunRecorded = true;
        List<ChangePosition> runs = reader.processRunStarts();
        if (runs.isEmpty() || runs.getLast().runId() != runId) {
            Output out = new Output();
            runs.stream()
                    .skip(Math.max(0, runs.size() + 1 - MAX_RUNS))
                    .forEach(runStart -> ChangeCodec.encode(out, runStart));
            ChangeCodec.encode(out, new ChangePosition(runId, position));
            put(ChangeIndexRows.RUNS_KEY, out);
        }
    }

    /**
     * Runs one step of building or removing a bucket's index, and returns whether the work is
     * complete.
     */
    public boolean apply(ChangeIndexStep step, UpcomingKeys upcoming) {
        hasFeedByBucket.remove(step.bucket());
        if (step.feedId() == 0) {
            return clear(step.bucket());
        }
        ChangeIndexRows.IndexState indexState = reader.indexState(step.bucket());
        if (indexState == null || indexState.feedId() != step.feedId()) {
            indexState = new ChangeIndexRows.IndexState(step.feedId(), 0, new byte[0]);
        } else if (indexState.isComplete(partitioner)) {
            return true;
        }
        indexState = backfill(step, indexState, upcoming);
        put(step.bucket(), indexState);
        return indexState.isComplete(partitioner);
    }

    private void put(String bucket, ChangeIndexRows.IndexState indexState) {
        Output out = new Output();
        out.u64(indexState.feedId());
        out.u16(indexState.listingIndex());
        out.bytes(indexState.after());
        put(ChangeIndexRows.prefix(ChangeIndexRows.FEED, bucket).toBytes(), out);
    }

    private ChangeIndexRows.IndexState backfill(
            ChangeIndexStep step, ChangeIndexRows.IndexState from, UpcomingKeys upcoming) {
        ChangeIndexRows.IndexState indexState = from;
        long bytes = 0;
        for (int remainingRows = ChangeIndexStep.MAX_ROWS;
                remainingRows > 0 && !indexState.isComplete(partitioner);
                remainingRows--) {
            PartitionId partition = PartitionId.of(indexState.listingIndex() / 2);
            boolean isStrong = indexState.listingIndex() % 2 == 1;
            byte[] prefix = RowKeys.listing(partition, step.bucket(), new byte[0]);
            List<byte[]> listingKeys =
                    keys(
                            isStrong ? ShardTable.REGISTER_LISTING : ShardTable.LISTING,
                            prefix,
                            RowKeys.listing(partition, step.bucket(), indexState.after()),
                            remainingRows);
            upcoming.expect(
                    listingKeys.stream()
                            .map(row -> Arrays.copyOfRange(row, prefix.length, row.length))
                            .map(key -> Key.of(step.bucket(), key)),
                    isStrong);
            for (byte[] row : listingKeys) {
                if (bytes >= MAX_STEP_BYTES) {
                    return indexState;
                }
                byte[] key = Arrays.copyOfRange(row, prefix.length, row.length);
                bytes += indexKey(step, row, isStrong);
                indexState =
                        new ChangeIndexRows.IndexState(
                                indexState.feedId(), indexState.listingIndex(), key);
            }
            if (listingKeys.size() < remainingRows) {
                indexState =
                        new ChangeIndexRows.IndexState(
                                indexState.feedId(), indexState.listingIndex() + 1, new byte[0]);
            }
            remainingRows -= listingKeys.size();
        }
        return indexState;
    }

    /** Returns the number of bytes read. A corrupt key is indexed when it is repaired. */
    private long indexKey(ChangeIndexStep step, byte[] listingKey, boolean isStrong) {
        try {
            Key key = KeyCodec.decodeListingKey(ByteBuffer.wrap(listingKey));
            PartitionId partition = partitioner.of(key);
            if (isStrong) {
                RegisterRow registerRow = RegisterRowReader.get(rows, partition, key);
                append(key, true, step.stampOfRegister().apply(registerRow));
                return registerRow.sizeBytes();
            }
            ByteBuffer row = rows.get(ShardTable.RECORDS, KeyCodec.recordKey(partition, key));
            Siblings siblings = row == null ? Siblings.NONE : RecordCodec.decode(row).siblings();
            append(key, false, Stamp.of(key, siblings));
            return siblings.sizeBytes();
        } catch (MalformedException e) {
            rows.reportCorruption(ShardTable.RECORDS, e);
            return 0;
        }
    }

    /**
     * Removes a batch of a bucket's index rows, and returns whether the index is gone. BY_KEY rows
     * are removed first: a BY_KEY row without its BY_POSITION row would imply that a consumer has
     * received a change that it never saw.
     */
    private boolean clear(String bucket) {
        for (int kind : List.of(ChangeIndexRows.BY_KEY, ChangeIndexRows.BY_POSITION)) {
            List<byte[]> batch =
                    keys(
                            ShardTable.CHANGES,
                            ChangeIndexRows.prefix(kind, bucket).toBytes(),
                            null,
                            ChangeIndexStep.MAX_ROWS);
            if (!batch.isEmpty()) {
                batch.forEach(key -> changes.get().remove(ShardTable.CHANGES, key));
                put(bucket, new ChangeIndexRows.IndexState(0, 0, new byte[0]));
                return false;
            }
        }
        changes.get()
                .remove(
                        ShardTable.CHANGES,
                        ChangeIndexRows.prefix(ChangeIndexRows.FEED, bucket).toBytes());
        return true;
    }

    private List<byte[]> keys(ShardTable table, byte[] prefix, byte @Nullable [] after, int limit) {
        List<byte[]> keys = new ArrayList<>();
        rows.walk(
                table,
                prefix,
                after,
                (key, _) -> {
                    keys.add(RowKeys.copyOf(key));
                    return keys.size() < limit;
                });
        return keys;
    }
}
