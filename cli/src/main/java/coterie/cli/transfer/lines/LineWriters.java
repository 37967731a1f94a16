package coterie.cli.transfer.lines;

import coterie.http.keys.BatchRoute;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Queue;
import java.util.Set;
import java.util.concurrent.Executors;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.concurrent.ScheduledExecutorService;
import java.util.concurrent.Semaphore;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.function.BiConsumer;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * Stores imported lines concurrently. All lines of a key go to one writer, which stores them in
 * order so that each replaces the previous one. A writer takes its waiting lines as a group, so
 * that they can be sent as a batch.
 *
 * <p>A writer does not start for each line. Small batches take so much CPU time that the reader of
 * the file would fall behind, and the batches would stay small.
 */
final class LineWriters implements AutoCloseable {

    private static final int WRITERS = 16;

    private static final int MAX_GROUP_LINES = BatchRoute.MAX_REQUESTS;

    /** How long an idle writer leaves lines waiting, if the input is slow. */
    private static final long MAX_WAIT_MILLIS = 200;

    /** Keeps a batch below the default body limit of common proxies. */
    private static final int MAX_GROUP_BYTES = 256 * 1024;

    /** Limits the lines that have been read but not yet stored. */
    private static final int MAX_PENDING_LINES = WRITERS * MAX_GROUP_LINES;

    /**
     * Limits pending lines to an eighth of the heap, because each needs several copies: the line,
     * its value, and the value read from the cluster.
     */
    private static final int HEAP_DIVISOR = 8;

    /**
     * Caps the pending bytes even with a large heap, so that the import does not overload the
     * nodes.
     */
    private static final int MAX_PENDING_BYTES = 32 << 20;

    /**
     * The number of keys whose last context a writer remembers. After this many further writes, a
     * write is assumed to have arrived at all reachable replicas.
     */
    private static final int MAX_CONTEXTS = 1_024;

    /**
     * A line that waits for its writer.
     *
     * @param recordIndex its position among the records of the file
     */
    record PendingLine(ImportedLine line, long recordIndex) {}

    /**
     * @param isStartQueued whether the thread will store the waiting lines after its current task
     * @param writeContexts the contexts of the writer's most recent writes, by path
     */
    private record Writer(
            ScheduledExecutorService thread,
            Queue<PendingLine> waiting,
            AtomicBoolean isStartQueued,
            Map<String, String> writeContexts) {}

    private final long bytesPerPermit =
            Math.min(Runtime.getRuntime().maxMemory() / HEAP_DIVISOR, MAX_PENDING_BYTES)
                    / MAX_PENDING_LINES;
    private final Semaphore capacity = new Semaphore(MAX_PENDING_LINES);
    private final List<Writer> writers =
            Stream.generate(() ->
                            new Writer(
                                    Executors.newSingleThreadScheduledExecutor(),
                                    new LinkedBlockingQueue<>(),
                                    new AtomicBoolean(),
                                    newContextCache()))
                    .limit(WRITERS)
                    .toList();
    private final BiConsumer<List<PendingLine>, Map<String, String>> store;

    /** The executors would swallow it, and the import would succeed without some lines. */
    private volatile @Nullable Throwable unexpectedFailure;

    /**
     * @param store stores lines of different keys, given the contexts of earlier writes
     */
    LineWriters(BiConsumer<List<PendingLine>, Map<String, String>> store) {
        this.store = store;
        for (Writer writer : writers) {
            var _ =
                    writer.thread()
                            .scheduleWithFixedDelay(
                                    () -> start(writer),
                                    MAX_WAIT_MILLIS,
                                    MAX_WAIT_MILLIS,
                                    TimeUnit.MILLISECONDS);
        }
    }

    private static Map<String, String> newContextCache() {
        return new LinkedHashMap<>() {
            private static final long serialVersionUID = 1L;

            @Override
            protected boolean removeEldestEntry(Map.Entry<String, String> eldest) {
                return size() > MAX_CONTEXTS;
            }
        };
    }

    /**
     * Queues the line, blocking until there is capacity. A long line needs several permits. If it
     * needs all of them, this waits until it is stored, so that no other line is in memory at the
     * same time.
     */
    void add(PendingLine pending) throws InterruptedException {
        int permits = permitsFor(pending);
        acquire(permits);
        writers.get(Math.floorMod(pending.line().keyHash(), WRITERS)).waiting().add(pending);
        if (permits == MAX_PENDING_LINES) {
            acquire(permits);
            capacity.release(permits);
        }
    }

    private void acquire(int permits) throws InterruptedException {
        if (!capacity.tryAcquire(permits, 0, TimeUnit.SECONDS)) {
            writers.forEach(this::start);
            capacity.acquire(permits);
        }
    }

    private void start(Writer writer) {
        if (!writer.waiting().isEmpty() && !writer.isStartQueued().getAndSet(true)) {
            writer.thread().execute(() -> storeWaiting(writer));
        }
    }

    /** Leaves the lines that arrive meanwhile, so that they form a larger group. */
    private void storeWaiting(Writer writer) {
        writer.isStartQueued().set(false);
        for (int left = writer.waiting().size();
                left > 0 && !Thread.currentThread().isInterrupted(); ) {
            left -= storeGroup(writer);
        }
    }

    private int permitsFor(PendingLine pending) {
        return Math.clamp(1 + pending.line().sizeBytes() / bytesPerPermit, 1, MAX_PENDING_LINES);
    }

    /** Returns the number of lines in the group. */
    private int storeGroup(Writer writer) {
        List<PendingLine> group = new ArrayList<>();
        Set<ByteBuffer> keys = new HashSet<>();
        long bytes = 0;
        for (PendingLine next = writer.waiting().peek();
                next != null;
                next = writer.waiting().peek()) {
            bytes += next.line().key().length + next.line().sizeBytes();
            boolean fits =
                    group.isEmpty() || (group.size() < MAX_GROUP_LINES && bytes <= MAX_GROUP_BYTES);
            if (!fits || !keys.add(ByteBuffer.wrap(next.line().key()))) {
                break;
            }
            group.add(writer.waiting().remove());
        }
        try {
            store.accept(group, writer.writeContexts());
        } catch (RuntimeException | Error e) {
            unexpectedFailure = e;
        } finally {
            capacity.release(group.stream().mapToInt(this::permitsFor).sum());
        }
        return group.size();
    }

    /** Returns once all lines are stored. */
    @Override
    public void close() {
        for (Writer writer : writers) {
            writer.thread().execute(() -> storeWaiting(writer));
            writer.thread().shutdown();
        }
        writers.forEach(writer -> writer.thread().close());
        if (unexpectedFailure != null) {
            throw new IllegalStateException("not all lines were stored", unexpectedFailure);
        }
    }
}
