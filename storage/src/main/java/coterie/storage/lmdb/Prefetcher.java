package coterie.storage.lmdb;

import coterie.storage.Mailbox;
import coterie.storage.StorageStatistics.SlowReads;
import coterie.storage.core.tables.WouldBlockException;
import java.util.concurrent.ArrayBlockingQueue;
import java.util.concurrent.BlockingQueue;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.concurrent.RejectedExecutionException;
import java.util.concurrent.ThreadPoolExecutor;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.LongAdder;
import java.util.function.Consumer;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * Waits for the disk on behalf of the event loop, which would otherwise delay other requests,
 * probes and leases, and could not report a hung disk. A read that needs the disk is repeated on
 * the event loop once its pages are loaded, so that nothing can happen between a read and its
 * listener.
 */
final class Prefetcher {

    /** How many of a shard's reads may wait for the disk at once. */
    static final int THREADS = 32;

    /** Further reads that need the disk get no response, as if the node were down. */
    static final int MAX_QUEUED_READS = 16_384;

    /**
     * The attempts after which a read blocks the event loop. Each attempt loads at least one row:
     * the record, or the hint for one member. If pages are evicted as fast as they are loaded, the
     * read would otherwise never finish.
     */
    static final int MAX_ATTEMPTS = 32;

    private static final System.Logger LOG = System.getLogger(Prefetcher.class.getName());
    private static final long IDLE_SECONDS = 10;

    private final Mailbox mailbox;
    private final ResidentView residentView;
    private final BlockingQueue<LmdbView> views;
    private final ThreadPoolExecutor threads;
    private final LongAdder deferredReads = new LongAdder();
    private final LongAdder droppedReads = new LongAdder();

    Prefetcher(String name, LmdbTables tables, Mailbox mailbox) {
        this.mailbox = mailbox;
        this.residentView = tables.pointReadView();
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
     * @param listener not called if the read returns null
     */
    <T> void read(Supplier<@Nullable T> read, Consumer<T> listener) {
        attempt(read, listener, 0);
    }

    private <T> void attempt(Supplier<@Nullable T> read, Consumer<T> listener, int attempts) {
        T result;
        try {
            result = attempts < MAX_ATTEMPTS ? read.get() : residentView.readBlocking(read);
        } catch (WouldBlockException obstacle) {
            Runnable load =
                    () -> {
                        // If the load fails, make the next attempt a blocking read, which meets the
                        // same error and reports it.
                        int next = tryAwait(obstacle) ? attempts + 1 : MAX_ATTEMPTS;
                        mailbox.post(() -> attempt(read, listener, next));
                    };
            if (!trySubmit(load)) {
                droppedReads.increment();
            } else if (attempts == 0) {
                deferredReads.increment();
            }
            return;
        }
        if (result != null) {
            listener.accept(result);
        }
    }

    SlowReads slowReads() {
        return new SlowReads(deferredReads.sum(), residentView.blockingReads(), droppedReads.sum());
    }

    private boolean trySubmit(Runnable task) {
        try {
            threads.execute(task);
            return true;
        } catch (RejectedExecutionException _) {
            return false;
        }
    }

    private boolean tryAwait(WouldBlockException obstacle) {
        LmdbView view = views.remove(); // there is one view per thread
        try {
            obstacle.await(view);
            return true;
        } catch (RuntimeException | InternalError e) {
            LOG.log(System.Logger.Level.DEBUG, "could not be prefetched", e);
            return false;
        } finally {
            views.add(view);
        }
    }

    /** Stops prefetching, and drops the queued reads. */
    void close() {
        threads.shutdownNow();
    }
}
