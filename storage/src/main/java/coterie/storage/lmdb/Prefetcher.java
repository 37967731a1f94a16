package coterie.storage.lmdb;

import coterie.ring.Key;
import coterie.storage.Mailbox;
import coterie.storage.core.ClosedStoreException;
import coterie.storage.core.EngineRuntime.Lookup;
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
    static final int MAX_WAITING = 1_024;

    /**
     * What takes longer may not have found its pages in memory: found there, 2 to 10 µs, and its
     * bytes.
     */
    static final long SLOW_NANOS = 100_000;

    /** What each byte of a value may take besides, to be checked and copied. */
    static final long NANOS_A_BYTE = 1;

    /** So many quick ones in a row let reads be made at once again. */
    static final int WARY = 64;

    /**
     * So many quick ones in a row make a slow one forgotten. Another one before is not by chance: a
     * page that nobody read for long, or, where the system does not tell, a thread that had to
     * leave its core.
     */
    static final int FORGOTTEN = 256;

    private static final System.Logger LOG = System.getLogger(Prefetcher.class.getName());

    private static final int PAGE_BYTES = 4096;
    private static final long IDLE_SECONDS = 10;

    private final Function<Key, byte[]> recordKeys;
    private final Mailbox mailbox;
    private final BooleanSupplier hasWaited;
    private final BlockingQueue<LmdbView> views;
    private final ThreadPoolExecutor threads;

    /** Of no use to anyone, but for the JIT compiler, which might leave out what nobody needs. */
    @SuppressWarnings("unused")
    private volatile int touched;

    /** How many quick reads it still takes to forget the slow ones. */
    private final AtomicInteger memory = new AtomicInteger();

    /**
     * @param recordKeys the key of a record in its table
     * @param hasWaited whether the calling thread had to wait for the disk since it last asked
     */
    Prefetcher(
            String name,
            LmdbTables tables,
            Function<Key, byte[]> recordKeys,
            Mailbox mailbox,
            BooleanSupplier hasWaited) {
        this.recordKeys = recordKeys;
        this.mailbox = mailbox;
        this.hasWaited = hasWaited;
        this.views = new ArrayBlockingQueue<>(THREADS, false, tables.prefetching());
        threads =
                new ThreadPoolExecutor(
                        THREADS,
                        THREADS,
                        IDLE_SECONDS,
                        TimeUnit.SECONDS,
                        new LinkedBlockingQueue<>(MAX_WAITING),
                        Thread.ofPlatform().daemon().name(name + "-prefetcher-", 0).factory());
        threads.allowCoreThreadTimeOut(true);
    }

    /**
     * Makes a read, at once or when its pages are there. On the mailbox.
     *
     * @param listener not called if it cannot be answered
     */
    <T> void read(Lookup<T> lookup, Consumer<T> listener) {
        if (isWary()
                && isLeftToThreads(
                        lookup.table(),
                        recordKeys.apply(lookup.key()),
                        () -> mailbox.post(() -> answer(lookup.read().get(), listener)))) {
            return;
        }
        long begun = System.nanoTime();
        T found = lookup.read().get();
        took(System.nanoTime() - begun, found == null ? 0 : lookup.sizeBytes().applyAsLong(found));
        answer(found, listener);
    }

    /**
     * Brings in a record that the writer will read, since it would wait for those of a group one
     * after the other.
     */
    void expect(Key key) {
        if (isWary()) {
            boolean _ = isLeftToThreads(ShardTable.RECORDS, recordKeys.apply(key), () -> {});
        }
    }

    private static <T> void answer(@Nullable T found, Consumer<T> listener) {
        if (found != null) {
            listener.accept(found);
        }
    }

    /** Whether what is to be read may have to come from the disk. */
    boolean isWary() {
        return memory.get() > FORGOTTEN;
    }

    /**
     * To look so many bytes up took the calling thread so long, and nothing had been prefetched for
     * it.
     */
    void took(long nanos, long bytes) {
        if (nanos - bytes * NANOS_A_BYTE >= SLOW_NANOS && hasWaited.getAsBoolean()) {
            memory.set(memory.get() > 0 ? FORGOTTEN + WARY : FORGOTTEN);
        } else if (memory.get() > 0) {
            memory.decrementAndGet();
        }
    }

    private boolean isLeftToThreads(ShardTable table, byte[] recordKey, Runnable then) {
        try {
            threads.execute(() -> {
                try {
                    fetch(table, recordKey);
                } finally {
                    then.run(); // what went wrong there goes wrong here, and is told
                }
            });
            return true;
        } catch (RejectedExecutionException _) {
            return false;
        }
    }

    private void fetch(ShardTable table, byte[] recordKey) {
        LmdbView own = views.remove(); // there are as many as threads
        long begun = System.nanoTime();
        try {
            own.open();
            try {
                ByteBuffer stored = own.get(table, recordKey);
                if (stored != null) {
                    touch(stored);
                }
            } finally {
                own.close();
            }
        } catch (ClosedStoreException _) {
            return; // the read finds out
        } catch (UncheckedIOException e) {
            LOG.log(System.Logger.Level.DEBUG, "could not be prefetched", e);
        } finally {
            views.add(own);
        }
        took(System.nanoTime() - begun, 0);
    }

    /** A value of several pages is read from as many. */
    private void touch(ByteBuffer stored) {
        int sum = 0;
        for (int at = 0; at < stored.limit(); at += PAGE_BYTES) {
            sum += stored.get(at);
        }
        touched = sum;
    }

    /** Nothing is prefetched any more; reads that wait for it are not made. */
    void close() {
        threads.shutdownNow();
    }
}
