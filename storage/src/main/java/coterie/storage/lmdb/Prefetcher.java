package coterie.storage.lmdb;

import coterie.ring.Key;
import coterie.storage.Mailbox;
import coterie.storage.ShardTable;
import coterie.storage.core.ClosedStoreException;
import coterie.storage.core.CorruptShardException;
import coterie.storage.core.EngineRuntime.PointRead;
import coterie.storage.core.Tables;
import java.io.UncheckedIOException;
import java.nio.ByteBuffer;
import java.util.concurrent.ArrayBlockingQueue;
import java.util.concurrent.BlockingQueue;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.concurrent.RejectedExecutionException;
import java.util.concurrent.ThreadPoolExecutor;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.BooleanSupplier;
import java.util.function.Consumer;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;

/**
 * Loads pages into the page cache on its own threads, for shards that are larger than memory.
 * Otherwise reads would block the event loop on the disk one after another, and delay other
 * requests, probes and leases.
 *
 * <p>It detects disk access from the duration of reads, and checks a slow read against the
 * operating system's page faults ({@link PageFaults}). After two reads have waited for the disk,
 * later reads are <em>prefetched</em>. They still run on the event loop once their pages are
 * loaded, so that nothing can happen between a read and its listener. Prefetching stops after
 * enough reads that did not need the disk.
 */
final class Prefetcher {

    /** How many of a shard's reads may wait for the disk at once. */
    static final int THREADS = 8;

    /** When the queue is full, further reads run on the calling thread without prefetching. */
    static final int MAX_QUEUED_READS = 1_024;

    /**
     * A slower read may have waited for the disk. A read from memory takes 2 to 10 µs, plus the
     * time per byte.
     */
    static final long SLOW_READ_NANOS = 100_000;

    /** The extra time allowed for verifying and copying each byte of a value. */
    static final long NANOS_PER_BYTE = 1;

    /** Prefetching stops after this many consecutive fast reads. */
    static final int FAST_READS_TO_STOP = 64;

    /**
     * Prefetching starts when a second slow read occurs within this many reads. A single slow read
     * can be chance: a rarely read page or, on systems that do not report page faults, a preempted
     * thread.
     */
    static final int SLOW_READ_WINDOW = 256;

    private static final System.Logger LOG = System.getLogger(Prefetcher.class.getName());

    private static final int PAGE_BYTES = 4096;
    private static final long IDLE_SECONDS = 10;

    private final Function<Key, byte[]> keyEncoder;
    private final Mailbox mailbox;
    private final BooleanSupplier hasPageFaulted;
    private final BlockingQueue<LmdbView> views;
    private final ThreadPoolExecutor threads;

    /** Written only so that the JIT compiler cannot eliminate the page accesses. */
    @SuppressWarnings("unused")
    private volatile int blackhole;

    /** The number of fast reads that remain until earlier slow reads no longer count. */
    private final AtomicInteger fastReadCountdown = new AtomicInteger();

    /**
     * @param keyEncoder encodes a key as its table key
     * @param hasPageFaulted whether the calling thread has waited for the disk since its last call
     */
    Prefetcher(
            String name,
            LmdbTables tables,
            Function<Key, byte[]> keyEncoder,
            Mailbox mailbox,
            BooleanSupplier hasPageFaulted) {
        this.keyEncoder = keyEncoder;
        this.mailbox = mailbox;
        this.hasPageFaulted = hasPageFaulted;
        this.views = new ArrayBlockingQueue<>(THREADS, false, tables.prefetchViews());
        threads =
                new ThreadPoolExecutor(
                        THREADS,
                        THREADS,
                        IDLE_SECONDS,
                        TimeUnit.SECONDS,
                        new LinkedBlockingQueue<>(MAX_QUEUED_READS),
                        Thread.ofPlatform().daemon().name(name + "-prefetcher-", 0).factory());
        threads.allowCoreThreadTimeOut(true);
    }

    /**
     * Runs a read, either immediately or once its pages are loaded. Must be called on the event
     * loop.
     *
     * @param listener not called if the lookup returns null
     */
    <T> void read(PointRead<T> lookup, Consumer<T> listener) {
        if (isPrefetching()
                && tryPrefetch(
                        lookup.table(),
                        keyEncoder.apply(lookup.key()),
                        () -> mailbox.post(() -> notifyIfPresent(lookup.read().get(), listener)))) {
            return;
        }
        long startNanos = System.nanoTime();
        T result = lookup.read().get();
        recordReadTime(
                System.nanoTime() - startNanos,
                result == null ? 0 : lookup.sizeBytes().applyAsLong(result));
        notifyIfPresent(result, listener);
    }

    /**
     * Loads a record that the writer will read. Otherwise the writer would wait for the disk once
     * for each record of a batch.
     */
    void prefetchForWrite(Key key) {
        if (isPrefetching()) {
            boolean _ = tryPrefetch(ShardTable.RECORDS, keyEncoder.apply(key), () -> {});
        }
    }

    private static <T> void notifyIfPresent(@Nullable T result, Consumer<T> listener) {
        if (result != null) {
            listener.accept(result);
        }
    }

    boolean isPrefetching() {
        return fastReadCountdown.get() > SLOW_READ_WINDOW;
    }

    /**
     * Records the duration and size of a read that the calling thread made without prefetched
     * pages.
     */
    void recordReadTime(long nanos, long bytes) {
        if (nanos - bytes * NANOS_PER_BYTE >= SLOW_READ_NANOS && hasPageFaulted.getAsBoolean()) {
            fastReadCountdown.set(
                    fastReadCountdown.get() > 0
                            ? SLOW_READ_WINDOW + FAST_READS_TO_STOP
                            : SLOW_READ_WINDOW);
        } else if (fastReadCountdown.get() > 0) {
            fastReadCountdown.decrementAndGet();
        }
    }

    private boolean tryPrefetch(ShardTable table, byte[] recordKey, Runnable onLoaded) {
        try {
            threads.execute(() -> {
                try {
                    loadPages(table, recordKey);
                } finally {
                    onLoaded.run(); // the real read hits the same error, and reports it
                }
            });
            return true;
        } catch (RejectedExecutionException _) {
            return false;
        }
    }

    private void loadPages(ShardTable table, byte[] recordKey) {
        LmdbView view = views.remove(); // there is one view per thread
        long startNanos = System.nanoTime();
        try {
            view.open();
            try {
                Tables.loadChecksum(view, table, recordKey);
                ByteBuffer stored = view.get(table, recordKey);
                if (stored != null) {
                    touchPages(stored);
                }
            } finally {
                view.close();
            }
        } catch (ClosedStoreException _) {
            return; // the real read detects the closed store
        } catch (UncheckedIOException | CorruptShardException e) {
            LOG.log(System.Logger.Level.DEBUG, "could not be prefetched", e);
        } finally {
            views.add(view);
        }
        recordReadTime(System.nanoTime() - startNanos, 0);
    }

    /** Reads one byte from each page of the value, so that all pages are loaded. */
    private void touchPages(ByteBuffer stored) {
        int sum = 0;
        for (int offset = 0; offset < stored.limit(); offset += PAGE_BYTES) {
            sum += stored.get(offset);
        }
        blackhole = sum;
    }

    /** Stops prefetching, and drops the queued reads. */
    void close() {
        threads.shutdownNow();
    }
}
