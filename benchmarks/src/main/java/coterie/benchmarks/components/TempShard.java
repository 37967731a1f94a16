package coterie.benchmarks.components;

import coterie.benchmarks.harness.TempDirectory;
import coterie.ring.ClusterId;
import coterie.ring.Key;
import coterie.ring.NodeId;
import coterie.ring.Partitioner;
import coterie.storage.StorageEngine;
import coterie.storage.core.runtime.Durability;
import coterie.storage.core.runtime.StorageSettings;
import coterie.storage.lmdb.DataDirectory;
import coterie.storage.row.RecordLookup;
import coterie.storage.update.Change;
import coterie.storage.update.CoordinatedWrite;
import coterie.storage.update.SiblingLimits;
import coterie.storage.update.Slot;
import coterie.storage.update.UpdateListener;
import coterie.storage.update.UpdateOutcome;
import coterie.storage.version.CausalContext;
import coterie.storage.version.Content;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.util.List;
import java.util.Locale;
import java.util.SplittableRandom;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.Semaphore;
import java.util.concurrent.atomic.AtomicReference;
import java.util.concurrent.atomic.AtomicReferenceArray;
import org.jspecify.annotations.Nullable;

/** An LMDB shard in a temporary directory, filled with records of 1 KiB. Not thread-safe. */
final class TempShard {

    static final int KEYS = 20_000;

    private static final int VALUE_BYTES = 1024;
    private static final int PARTITIONS = 64;
    private static final int REPLICA_COUNT = 3;
    private static final int FILL_BATCH_SIZE = 500;
    private static final long WRITTEN_AT_MILLIS = 1_795_000_000_000L;
    private static final Duration SYNC_INTERVAL = Duration.ofMillis(200);
    private static final SiblingLimits LIMITS = new SiblingLimits(100, 10L << 20);

    private final TempDirectory directory;
    private final DataDirectory dataDirectory;
    private final StorageEngine engine;
    private final Key[] keys = new Key[KEYS];
    private final AtomicReferenceArray<@Nullable CausalContext> contexts =
            new AtomicReferenceArray<>(KEYS);
    private final AtomicReference<@Nullable UpdateOutcome> failure = new AtomicReference<>();
    private final Semaphore completions = new Semaphore(0);
    private final SplittableRandom random = new SplittableRandom(1);
    private final Content value;
    private volatile @Nullable RecordLookup lastLookup;

    private TempShard(TempDirectory directory, DataDirectory dataDirectory) throws IOException {
        this.directory = directory;
        this.dataDirectory = dataDirectory;
        this.engine = dataDirectory.openShard(0, new Partitioner(PARTITIONS), Runnable::run);
        byte[] bytes = new byte[VALUE_BYTES];
        random.nextBytes(bytes);
        this.value = new Content("application/octet-stream", bytes);
        for (int i = 0; i < KEYS; i++) {
            byte[] name =
                    String.format(Locale.ROOT, "user%012d", i).getBytes(StandardCharsets.US_ASCII);
            keys[i] = Key.of("benchmark", name);
        }
    }

    /** Creates a shard and writes all its keys. */
    static TempShard create(boolean synced) throws IOException, InterruptedException {
        TempDirectory directory = TempDirectory.create();
        NodeId node = new NodeId("n1");
        StorageSettings settings = StorageSettings.defaults(1);
        DataDirectory dataDirectory =
                DataDirectory.open(
                        directory.path(),
                        ClusterId.of(List.of(node), PARTITIONS),
                        node,
                        synced
                                ? settings
                                : settings.withDurability(Durability.ASYNC, SYNC_INTERVAL));
        TempShard shard = new TempShard(directory, dataDirectory);
        for (int from = 0; from < KEYS; from += FILL_BATCH_SIZE) {
            shard.writeFrom(from, FILL_BATCH_SIZE);
        }
        return shard;
    }

    /**
     * Overwrites {@code count} consecutive keys concurrently, starting at a random key, and waits
     * for all writes.
     */
    void write(int count) throws InterruptedException {
        writeFrom(random.nextInt(KEYS), count);
    }

    private void writeFrom(int first, int count) throws InterruptedException {
        for (int i = 0; i < count; i++) {
            // The store orders keys by hash, so consecutive keys are scattered across it.
            writeOne((first + i) % KEYS);
        }
        completions.acquire(count);
        UpdateOutcome failed = failure.get();
        if (failed != null) {
            throw new IllegalStateException("the write failed: " + failed);
        }
    }

    private void writeOne(int key) {
        CoordinatedWrite write =
                new CoordinatedWrite(
                        contexts.get(key), value, WRITTEN_AT_MILLIS, REPLICA_COUNT, LIMITS);
        engine.update(
                new Slot.LocalReplica(keys[key]),
                write,
                new UpdateListener() {
                    @Override
                    public void onCompleted(UpdateOutcome outcome) {
                        if (outcome instanceof UpdateOutcome.Durable durable
                                && durable.change() instanceof Change.Store store) {
                            contexts.set(key, store.record().siblings().context());
                        } else {
                            failure.set(outcome);
                        }
                        completions.release();
                    }
                });
    }

    /** Reads a random key. */
    @Nullable RecordLookup read() throws InterruptedException {
        engine.read(
                keys[random.nextInt(KEYS)],
                lookup -> {
                    lastLookup = lookup;
                    completions.release();
                });
        completions.acquire();
        return lastLookup;
    }

    /** Closes the shard and deletes its directory. */
    void close() throws IOException, InterruptedException {
        CountDownLatch closed = new CountDownLatch(1);
        engine.close(closed::countDown);
        closed.await();
        dataDirectory.close();
        directory.close();
    }
}
