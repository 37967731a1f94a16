package coterie.storage.testkit;

import coterie.ring.Partitioner;
import coterie.storage.DiskProbe;
import coterie.storage.Mailbox;
import coterie.storage.core.Engine;
import coterie.storage.core.runtime.EngineRuntime;
import coterie.storage.core.runtime.StorageSettings;
import coterie.storage.core.tables.CorruptShardException;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.util.ResourceBundle;
import java.util.function.BooleanSupplier;
import java.util.function.Consumer;
import java.util.function.LongSupplier;
import java.util.function.Supplier;
import java.util.random.RandomGenerator;
import org.jspecify.annotations.Nullable;

/**
 * Runs the production storage engine in virtual time on a {@link SimulatedDisk} instead of LMDB. A
 * sync takes time, and a crash can occur before, during or after it.
 */
public final class SimulatedShard implements EngineRuntime {

    /** Runs a task after a delay in virtual time. */
    @FunctionalInterface
    public interface Scheduler {

        /** Runs the task once the time has passed. */
        void after(long nanos, Runnable task);
    }

    /**
     * The simulated environment of a shard.
     *
     * @param syncNanos how long the next sync takes
     */
    public record ShardEnvironment(
            Mailbox mailbox,
            Scheduler scheduler,
            LongSupplier nanos,
            LongSupplier wallMillis,
            LongSupplier syncNanos,
            RandomGenerator random) {}

    private final ShardEnvironment environment;
    private final SimulatedDisk disk;
    private final Engine engine;
    private @Nullable PendingCommit pendingCommit;
    private @Nullable Runnable onClosed;
    private boolean busy;
    private boolean isWakeRequested;
    private boolean syncing;
    private boolean finished;
    private boolean crashed;
    private long latestTimerId;
    private BooleanSupplier rejectsReads = () -> false;

    /** Opens the shard on the disk, or creates one if the disk is empty. */
    public SimulatedShard(
            SimulatedDisk disk,
            Partitioner partitioner,
            StorageSettings settings,
            ShardEnvironment environment) {
        this.disk = disk;
        this.environment = environment;
        try {
            engine = Engine.open(disk.open(settings), this, partitioner, settings);
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
        if (disk.hasChecksums()) {
            engine.enableChecksums();
        }
        disk.checkRecovered();
    }

    public Engine engine() {
        return engine;
    }

    /** Asks the writer to flush all logged writes to the tables. */
    public void requestFlush() {
        engine.writer().requestFlush();
    }

    /** Rejects a scan or listing whenever the supplier returns true. */
    public void rejectReads(BooleanSupplier shouldReject) {
        rejectsReads = shouldReject;
    }

    public boolean hasUnflushedWrites() {
        return engine.buffers().hasUnflushedEntries();
    }

    /**
     * Simulates a killed process: some or all unsynced data is lost, and the engine runs no more
     * callbacks.
     */
    public void crash() {
        if (crashed) {
            return;
        }
        crashed = true;
        PendingCommit commit = pendingCommit;
        if (commit != null && environment.random().nextBoolean()) {
            commit.run();
        }
        if (syncing) {
            disk.crashDuring(environment.random(), this::syncIgnoringFailure);
        }
    }

    private void syncIgnoringFailure() {
        try {
            engine.writer().sync();
        } catch (IOException | RuntimeException _) {
            // A crashed process cannot report errors.
        }
    }

    private void schedule(long nanos, Runnable task) {
        environment
                .scheduler()
                .after(
                        nanos,
                        () -> {
                            if (!crashed) {
                                task.run();
                            }
                        });
    }

    private void afterSync(Runnable task) {
        long nanos = environment.syncNanos().getAsLong() + disk.device().extraSyncNanos();
        schedule(
                nanos,
                () -> {
                    if (disk.device().isHung()) {
                        disk.device().onRecovery(() -> afterSync(task));
                    } else {
                        task.run();
                    }
                });
    }

    @Override
    public void wakeWriter() {
        isWakeRequested = true;
        if (!busy && !finished) {
            busy = true;
            schedule(0, this::runWriterIteration);
        }
    }

    /** An I/O error that stops a shard is a bug in the engine, unless the device has failed. */
    private void runUnchecked(EngineRuntime.DiskTask work) {
        try {
            work.run();
        } catch (CorruptShardException e) {
            stopAsCorrupt(e);
        } catch (IOException e) {
            if (!disk.device().hasFailed()) {
                throw new UncheckedIOException(e);
            }
            stop(e);
        }
    }

    /** Corruption that no test has caused is a bug in the engine. */
    private void stopAsCorrupt(CorruptShardException corruption) {
        if (!disk.isDamaged()) {
            throw corruption;
        }
        stop(corruption);
    }

    private void stop(Exception cause) {
        engine.writer().stop(cause);
        onFinished();
    }

    private void runWriterIteration() {
        isWakeRequested = false;
        runUnchecked(() -> {
            if (engine.writer().isFinished()) {
                finish();
            } else if (engine.writer().applyQueued()) {
                // The sync is posted after the updates' listeners, so that the simulator's checker
                // sees each write before it can reach the disk.
                post(() -> {
                    syncing = true;
                    afterSync(this::sync);
                });
            } else {
                finishIteration();
            }
        });
    }

    private void sync() {
        runUnchecked(() -> {
            syncing = false;
            engine.writer().sync();
            finishIteration();
        });
    }

    private void finishIteration() throws IOException {
        engine.writer().runMaintenance();
        busy = false;
        long waitNanos = engine.writer().waitNanos();
        long timerId = ++latestTimerId;
        if (isWakeRequested || waitNanos == 0) {
            wakeWriter();
        } else if (waitNanos < Long.MAX_VALUE) {
            schedule(
                    waitNanos,
                    () -> {
                        if (timerId == latestTimerId) {
                            wakeWriter();
                        }
                    });
        }
    }

    private void finish() throws IOException {
        engine.writer().finish();
        onFinished();
    }

    private void onFinished() {
        finished = true;
        Runnable callback = onClosed;
        if (callback != null) {
            post(callback);
        }
    }

    @Override
    public void close(Runnable release, Runnable callback) {
        onClosed = callback;
        if (finished) {
            post(callback);
        }
    }

    /** A commit to the tables, which completes later, or immediately if a caller waits for it. */
    private final class PendingCommit implements Commit {

        private final DiskTask work;
        private boolean done;
        private @Nullable IOException failure;
        private @Nullable CorruptShardException corruption;

        PendingCommit(DiskTask work) {
            this.work = work;
        }

        private void run() {
            if (!done) {
                done = true;
                pendingCommit = null;
                try {
                    work.run();
                } catch (IOException e) {
                    failure = e;
                } catch (CorruptShardException e) {
                    corruption = e;
                }
                wakeWriter();
            }
        }

        @Override
        public boolean isDone() {
            return done;
        }

        @Override
        public void await() throws IOException {
            run();
            if (failure != null) {
                throw failure;
            }
            if (corruption != null) {
                throw corruption;
            }
        }
    }

    @Override
    public Commit startCommit(DiskTask work) {
        PendingCommit commit = new PendingCommit(work);
        pendingCommit = commit;
        afterSync(commit::run);
        return commit;
    }

    @Override
    public void probeDisk(Consumer<DiskProbe> listener) {
        long startNanos = nanos();
        afterSync(() -> {
            DiskProbe probe = new DiskProbe(nanos() - startNanos, disk.device().hasFailed());
            post(() -> listener.accept(probe));
        });
    }

    @Override
    public void post(Runnable task) {
        environment
                .mailbox()
                .post(() -> {
                    if (!crashed) {
                        task.run();
                    }
                });
    }

    @Override
    public long nanos() {
        return environment.nanos().getAsLong();
    }

    @Override
    public long wallMillis() {
        return environment.wallMillis().getAsLong();
    }

    @Override
    public RandomGenerator random() {
        return environment.random();
    }

    @Override
    public System.Logger logger() {
        return NoOpLogger.INSTANCE;
    }

    @Override
    public boolean submitBackgroundRead(boolean isUrgent, Runnable task) {
        boolean isAccepted = !crashed && !rejectsReads.getAsBoolean();
        if (isAccepted) {
            task.run();
        }
        return isAccepted;
    }

    @Override
    public <T> void read(Supplier<@Nullable T> read, Consumer<T> listener) {
        T result = crashed ? null : read.get();
        if (result != null) {
            listener.accept(result);
        }
    }

    /** A logger that discards everything, because simulated disks fail on purpose. */
    private enum NoOpLogger implements System.Logger {
        INSTANCE;

        @Override
        public String getName() {
            return "no-op";
        }

        @Override
        public boolean isLoggable(Level level) {
            return false;
        }

        @Override
        public void log(
                Level level,
                @Nullable ResourceBundle bundle,
                String message,
                @Nullable Throwable thrown) {}

        @Override
        public void log(
                Level level,
                @Nullable ResourceBundle bundle,
                String message,
                @Nullable Object @Nullable ... parameters) {}
    }
}
