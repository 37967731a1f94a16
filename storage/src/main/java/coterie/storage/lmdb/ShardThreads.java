package coterie.storage.lmdb;

import coterie.storage.DiskProbe;
import coterie.storage.Mailbox;
import coterie.storage.StorageStatistics.SlowReads;
import coterie.storage.core.Engine;
import coterie.storage.core.runtime.EngineRuntime;
import coterie.storage.core.write.Writer;
import coterie.storage.lmdb.file.ProbeFile;
import java.io.IOException;
import java.nio.file.Path;
import java.util.Queue;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;
import java.util.concurrent.FutureTask;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.concurrent.RejectedExecutionException;
import java.util.concurrent.Semaphore;
import java.util.concurrent.ThreadFactory;
import java.util.concurrent.ThreadPoolExecutor;
import java.util.concurrent.TimeUnit;
import java.util.function.Consumer;
import java.util.function.LongSupplier;
import java.util.function.Supplier;
import java.util.random.RandomGenerator;
import org.jspecify.annotations.Nullable;

/**
 * The threads of one shard: the writer, a thread for LMDB commits, a thread for scans and listings,
 * one that probes the disk, and the prefetch threads.
 */
final class ShardThreads implements EngineRuntime {

    /** The maximum number of queued scans and listings. */
    static final int MAX_WAITING_READS = 1_024;

    private final String name;
    private final Mailbox mailbox;
    private final Semaphore writerPermits;
    private final LongSupplier wallMillis;
    private final RandomGenerator random;
    private final System.Logger log;
    private final Prefetcher prefetcher;
    private final ExecutorService commitExecutor;
    private final ExecutorService probeExecutor;
    private final ProbeFile probeFile;
    private final ThreadPoolExecutor scanExecutor;
    private final Queue<Runnable> urgentReads = new LinkedBlockingQueue<>();
    private final Semaphore wakeSignal = new Semaphore(0);
    private final CountDownLatch closeRequested = new CountDownLatch(1);
    private final CompletableFuture<@Nullable Void> terminated = new CompletableFuture<>();
    private volatile Runnable releaseResources = () -> {};
    private volatile Runnable corruptionListener = () -> {};
    private volatile boolean isCrashSimulated;

    /**
     * Creates the executors. The writer does not run until {@link #start}.
     *
     * @param writerPermits limits how many of the node's writers work at once. While a writer waits
     *     for a permit, more updates accumulate and share its next sync
     */
    ShardThreads(
            Path directory,
            Mailbox mailbox,
            Semaphore writerPermits,
            LongSupplier wallMillis,
            RandomGenerator random,
            Prefetcher prefetcher) {
        this.name = directory.getFileName().toString();
        this.probeFile = new ProbeFile(directory);
        this.mailbox = mailbox;
        this.writerPermits = writerPermits;
        this.wallMillis = wallMillis;
        this.random = random;
        this.prefetcher = prefetcher;
        this.log = new ShardLogger(name, System.getLogger(Engine.class.getName()));
        probeExecutor = Executors.newSingleThreadExecutor(threadFactory("-probe"));
        commitExecutor = Executors.newSingleThreadExecutor(threadFactory("-drain"));
        commitExecutor.execute(Niceness::lowerThreadPriority);
        scanExecutor =
                new ThreadPoolExecutor(
                        1,
                        1,
                        0,
                        TimeUnit.SECONDS,
                        new LinkedBlockingQueue<>(MAX_WAITING_READS),
                        threadFactory("-reader"));
    }

    private ThreadFactory threadFactory(String suffix) {
        return Thread.ofPlatform().daemon().name(name + suffix).factory();
    }

    /** Starts the writer's thread. */
    void start(Writer writer) {
        threadFactory("-writer").newThread(() -> runWriter(writer)).start();
    }

    private void runWriter(Writer writer) {
        try {
            while (!writer.isFinished() && !isCrashSimulated) {
                awaitWork(writer);
                writerPermits.acquire();
                try {
                    if (writer.applyQueued()) {
                        writer.sync();
                    }
                } finally {
                    writerPermits.release();
                }
                writer.runMaintenance();
            }
            if (!isCrashSimulated) {
                writer.finish();
            }
        } catch (InterruptedException | IOException | RuntimeException | Error e) {
            writer.stop(e);
        } finally {
            shutDown();
        }
    }

    /** Clears the signal before reading the wait time, so that no later wake-up is lost. */
    private void awaitWork(Writer writer) throws InterruptedException {
        wakeSignal.drainPermits();
        long nanos = writer.waitNanos();
        if (nanos > 0) {
            boolean _ = wakeSignal.tryAcquire(nanos, TimeUnit.NANOSECONDS);
        }
    }

    private void shutDown() {
        try {
            closeRequested.await();
        } catch (InterruptedException _) {
            Thread.currentThread().interrupt();
        }
        try {
            prefetcher.close();
            scanExecutor.close();
            commitExecutor.close();
            probeExecutor.close();
            probeFile.close();
            releaseResources.run();
            terminated.complete(null);
        } catch (RuntimeException | Error e) {
            terminated.completeExceptionally(e);
            throw e;
        }
    }

    @Override
    public void post(Runnable task) {
        mailbox.post(task);
    }

    @Override
    public long nanos() {
        return System.nanoTime();
    }

    @Override
    public long wallMillis() {
        return wallMillis.getAsLong();
    }

    @Override
    public RandomGenerator random() {
        return random;
    }

    @Override
    public System.Logger logger() {
        return log;
    }

    @Override
    public void wakeWriter() {
        wakeSignal.release();
    }

    void setCorruptionListener(Runnable listener) {
        corruptionListener = listener;
    }

    @Override
    public void onCorruption() {
        corruptionListener.run();
        wakeWriter();
    }

    /** Ends the threads of a shard that could not be opened. */
    void abandon() {
        closeRequested.countDown();
        shutDown();
    }

    @Override
    public void wakeWriterSoon() {
        mailbox.post(this::wakeWriter);
    }

    @Override
    public Commit startCommit(EngineRuntime.DiskTask work) {
        FutureTask<@Nullable Void> task =
                new FutureTask<>(() -> {
                    work.run();
                    return null;
                });
        commitExecutor.execute(() -> {
            task.run();
            wakeWriter();
        });
        return new Commit() {
            @Override
            public boolean isDone() {
                return task.isDone();
            }

            @Override
            public void await() throws IOException {
                awaitCommit(task);
            }
        };
    }

    private static void awaitCommit(Future<@Nullable Void> commit) throws IOException {
        try {
            commit.get();
        } catch (ExecutionException e) {
            if (e.getCause() instanceof IOException cause) {
                throw cause;
            }
            throw new IllegalStateException(e.getCause());
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
            throw new IllegalStateException(e);
        }
    }

    @Override
    public void probeDisk(Consumer<DiskProbe> listener) {
        try {
            probeExecutor.execute(() -> {
                DiskProbe probe = probeFile.probe();
                mailbox.post(() -> listener.accept(probe));
            });
        } catch (RejectedExecutionException _) {
            // The shard is closed, so the probe cannot run. Report no failure, because the disk may
            // be healthy.
            mailbox.post(() -> listener.accept(new DiskProbe(0, false)));
        }
    }

    @Override
    public boolean submitBackgroundRead(boolean isUrgent, Runnable task) {
        if (isUrgent) {
            urgentReads.add(task);
        }
        try {
            scanExecutor.execute(() -> {
                runUrgentReads();
                if (!isUrgent) {
                    task.run();
                }
            });
            return true;
        } catch (RejectedExecutionException _) {
            // The executor rejected the task, but an earlier task may already have taken the urgent
            // read from its queue. It then runs, and must count as submitted.
            return isUrgent && !urgentReads.remove(task);
        }
    }

    /** Runs only the urgent reads that are already queued, so that clients cannot starve repair. */
    private void runUrgentReads() {
        for (int remaining = urgentReads.size(); remaining > 0; remaining--) {
            Runnable read = urgentReads.poll();
            if (read != null) {
                read.run();
            }
        }
    }

    @Override
    public <T> void read(Supplier<@Nullable T> read, Consumer<T> listener) {
        prefetcher.read(read, listener);
    }

    @Override
    public SlowReads slowReads() {
        return prefetcher.slowReads();
    }

    @Override
    public void close(Runnable cleanup, Runnable onClosed) {
        releaseResources = cleanup;
        closeRequested.countDown();
        CompletableFuture<Void> _ = terminated.thenRun(() -> mailbox.post(onClosed));
    }

    /** Makes the writer stop after its current iteration, without a clean shutdown. */
    void simulateCrash() {
        isCrashSimulated = true;
    }

    /** Returns once all threads have ended. */
    void join() {
        terminated.join();
    }

    /** Runs a task before any further commit to LMDB. For tests. */
    void runOnCommitThread(Runnable task) {
        commitExecutor.execute(task);
    }
}
