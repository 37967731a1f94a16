package coterie.benchmarks.repair;

import coterie.ring.Key;
import coterie.ring.Partitioner;
import coterie.storage.Change;
import coterie.storage.CoordinatedWrite;
import coterie.storage.RecordLookup;
import coterie.storage.SiblingLimits;
import coterie.storage.Slot;
import coterie.storage.StorageEngine;
import coterie.storage.StoredRecord;
import coterie.storage.UpdateListener;
import coterie.storage.UpdateOutcome;
import coterie.storage.core.TreeUpdater;
import coterie.storage.version.CausalContext;
import coterie.storage.version.Content;
import java.lang.management.ManagementFactory;
import java.lang.management.ThreadMXBean;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Locale;
import java.util.Objects;
import java.util.SplittableRandom;
import java.util.concurrent.Semaphore;
import java.util.concurrent.atomic.AtomicReference;
import org.jspecify.annotations.Nullable;

/**
 * Measures the share of Merkle tree maintenance in the cost of a write. It writes to a shard, and
 * then repeats only the tree updates for the same changes on separate trees. Both are measured as
 * thread CPU time.
 *
 * <p>The isolated updates hit the instruction cache more often than the shard's writer does. In
 * both cases the trees are larger than the inner CPU caches.
 */
final class TreeMaintenanceTrial {
    private static final Partitioner PARTITIONER = new Partitioner(TwoReplicas.PARTITIONS);
    private static final int REPLICA_COUNT = 3;
    private static final int BATCH_SIZE = 64;
    private static final long WRITTEN_AT_MILLIS = 1_795_000_000_000L;
    private static final SiblingLimits LIMITS = new SiblingLimits(100, 10L << 20);

    private final StorageEngine engine;
    private final String threadPrefix;
    private final int valueBytes;
    private final Key[] keys;
    private final @Nullable StoredRecord[] records;
    private final TreeUpdater treeUpdater = new TreeUpdater(PARTITIONER, true);
    private final SplittableRandom random = new SplittableRandom(1);
    private final ThreadMXBean threads = ManagementFactory.getThreadMXBean();
    private final AtomicReference<@Nullable UpdateOutcome> failure = new AtomicReference<>();

    private int completedWrites;

    /** The change that a write made to a record. */
    private record RecordUpdate(Key key, @Nullable StoredRecord before, StoredRecord after) {}

    /**
     * The CPU time of a batch of writes.
     *
     * @param writerNanos the CPU time of the shard's threads per write, including tree maintenance
     * @param treeNanos the CPU time of tree maintenance alone per write
     */
    record CpuCost(double writerNanos, double treeNanos) {

        /** Returns the cost of tree maintenance relative to the cost of a write without it. */
        double overhead() {
            return treeNanos / (writerNanos - treeNanos);
        }
    }

    /**
     * @param engine an empty shard, which may call back on any thread
     * @param threadPrefix the prefix of the names of the shard's threads
     */
    TreeMaintenanceTrial(StorageEngine engine, String threadPrefix, int keyCount, int valueBytes) {
        this.engine = engine;
        this.threadPrefix = threadPrefix;
        this.valueBytes = valueBytes;
        this.keys = new Key[keyCount];
        this.records = new @Nullable StoredRecord[keyCount];
        Arrays.setAll(
                keys,
                i ->
                        Key.of(
                                "bench",
                                String.format(Locale.ROOT, "user%012d", i)
                                        .getBytes(StandardCharsets.US_ASCII)));
    }

    static Partitioner partitioner() {
        return PARTITIONER;
    }

    /** Writes an initial value to every key. */
    void fill() throws InterruptedException {
        int[] allKeys = new int[keys.length];
        Arrays.setAll(allKeys, i -> i);
        long _ = writeAndTimeTreeUpdates(allKeys);
    }

    /**
     * Overwrites uniformly random keys, each with its current context. Duplicate keys within a
     * concurrent batch are skipped.
     */
    CpuCost measure(int writes) throws InterruptedException {
        int[] keyIndexes = random.ints(writes, 0, keys.length).toArray();
        long before = writerNanos();
        completedWrites = 0;
        long treeNanos = writeAndTimeTreeUpdates(keyIndexes);
        long writerNanos = writerNanos() - before;
        return new CpuCost(
                (double) writerNanos / completedWrites, (double) treeNanos / completedWrites);
    }

    /** Returns the CPU time of the threads that write the commit log and flush to LMDB. */
    private long writerNanos() {
        return Arrays.stream(threads.getThreadInfo(threads.getAllThreadIds()))
                .filter(Objects::nonNull)
                .filter(thread -> thread.getThreadName().startsWith(threadPrefix))
                .mapToLong(thread -> threads.getThreadCpuTime(thread.getThreadId()))
                .sum();
    }

    /**
     * Writes the keys in batches, and returns the CPU time of the tree updates. Those run after
     * each batch, while the records are still in the CPU cache, as they are for the shard's writer.
     */
    private long writeAndTimeTreeUpdates(int[] keyIndexes) throws InterruptedException {
        long treeNanos = 0;
        for (int from = 0; from < keyIndexes.length; from += BATCH_SIZE) {
            int[] batch =
                    Arrays.stream(keyIndexes, from, Math.min(from + BATCH_SIZE, keyIndexes.length))
                            .distinct()
                            .toArray();
            List<RecordUpdate> changes = new ArrayList<>(batch.length);
            Semaphore completions = new Semaphore(0);
            for (int key : batch) {
                write(key, changes, completions);
            }
            completions.acquire(batch.length);
            UpdateOutcome failed = failure.get();
            if (failed != null) {
                throw new IllegalStateException("the write failed: " + failed);
            }
            treeNanos += timeTreeUpdates(changes);
            completedWrites += batch.length;
        }
        return treeNanos;
    }

    private void write(int key, List<RecordUpdate> changes, Semaphore completions) {
        StoredRecord before = records[key];
        byte[] value = new byte[valueBytes];
        random.nextBytes(value);
        CausalContext context = before == null ? null : before.siblings().context();
        CoordinatedWrite write =
                new CoordinatedWrite(
                        context,
                        new Content("application/octet-stream", value),
                        WRITTEN_AT_MILLIS,
                        REPLICA_COUNT,
                        LIMITS);
        engine.update(
                new Slot.LocalReplica(keys[key]),
                write,
                new UpdateListener() {
                    @Override
                    public void onCompleted(UpdateOutcome outcome) {
                        if (outcome instanceof UpdateOutcome.Durable durable
                                && durable.change() instanceof Change.Store store) {
                            synchronized (changes) {
                                records[key] = store.record();
                                changes.add(new RecordUpdate(keys[key], before, store.record()));
                            }
                        } else {
                            failure.set(outcome);
                        }
                        completions.release();
                    }
                });
    }

    private long timeTreeUpdates(List<RecordUpdate> changes) {
        long before = threads.getCurrentThreadCpuTime();
        for (RecordUpdate change : changes) {
            RecordLookup old =
                    change.before() == null
                            ? RecordLookup.Missing.MISSING
                            : new RecordLookup.Found(change.before());
            treeUpdater.onRecordChanged(
                    change.key(),
                    TreeUpdater.contributionOf(change.key(), old),
                    false,
                    change.after());
        }
        return threads.getCurrentThreadCpuTime() - before;
    }
}
