package coterie.storage.lmdb;

import coterie.ring.Key;
import coterie.storage.Mailbox;
import coterie.storage.core.ClosedStoreException;
import coterie.storage.core.EngineRuntime.PointRead;
import coterie.storage.table.ShardTable;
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
 * later reads are <em>prefetched</em>. They run on the mailbox once their pages are loaded, so that
 * a read and its consequences remain one step. Prefetching stops after enough reads that did not
 * need the disk.
 */
final class Prefetcher {

    /** How many of a shard's reads may wait for the disk at once. */
    static final int THREADS = 8;

    /** The most that wait for one of the threads; beyond, a read is made where it is. */
    static final int MAX_QUEUED_READS = 1_024;

    /**
     * What takes longer may not have found its pages in memory: found there, 2 to 10 µs, and its
     * bytes.
     */
    static final long SLOW_READ_NANOS = 100_000;

    /** What each byte of a value may take besides, to be checked and copied. */
    static final long NANOS_PER_BYTE = 1;

    /** So many quick ones in a row let reads be made at once again. */
    static final int FAST_READS_TO_STOP = 64;

    /**
     * So many quick ones in a row make a slow one forgotten. Another one before is not by chance: a
     * page that nobody read for long, or, where the system does not tell, a thread that had to
     * leave its core.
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

    /** Of no use to anyone, but for the JIT compiler, which might leave out what nobody needs. */
    @SuppressWarnings("unused")
    private volatile int blackhole;

    /** How many quick reads it still takes to forget the slow ones. */
    private final AtomicInteger fastReadCountdown = new AtomicInteger();

    /**
     * @param keyEncoder the key of a record in its table
     * @param hasPageFaulted whether the calling thread had to wait for the disk since it last asked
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
     * Makes a read, at once or when its pages are there. On the mailbox.
     *
     * @param listener not called if it cannot be answered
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
     * Brings in a record that the writer will read, since it would wait for those of a group one
     * after the other.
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

    /** Whether what is to be read may have to come from the disk. */
    boolean isPrefetching() {
        return fastReadCountdown.get() > SLOW_READ_WINDOW;
    }

    /**
     * To look so many bytes up took the calling thread so long, and nothing had been prefetched for
     * it.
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
                    onLoaded.run(); // what went wrong there goes wrong here, and is told
                }
            });
            return true;
        } catch (RejectedExecutionException _) {
            return false;
        }
    }

    private void loadPages(ShardTable table, byte[] recordKey) {
        LmdbView view = views.remove(); // there are as many as threads
        long startNanos = System.nanoTime();
        try {
            view.open();
            try {
                ByteBuffer stored = view.get(table, recordKey);
                if (stored != null) {
                    touchPages(stored);
                }
            } finally {
                view.close();
            }
        } catch (ClosedStoreException _) {
            return; // the read finds out
        } catch (UncheckedIOException e) {
            LOG.log(System.Logger.Level.DEBUG, "could not be prefetched", e);
        } finally {
            views.add(view);
        }
        recordReadTime(System.nanoTime() - startNanos, 0);
    }

    /** A value of several pages is read from as many. */
    private void touchPages(ByteBuffer stored) {
        int sum = 0;
        for (int offset = 0; offset < stored.limit(); offset += PAGE_BYTES) {
            sum += stored.get(offset);
        }
        blackhole = sum;
    }

    /** Nothing is prefetched any more; reads that wait for it are not made. */
    void close() {
        threads.shutdownNow();
    }
}
