package coterie.storage.testkit;

import coterie.ring.Partitioner;
import coterie.storage.Mailbox;
import coterie.storage.core.Engine;
import coterie.storage.core.EngineRuntime;
import coterie.storage.core.StorageSettings;
import coterie.storage.core.UpdateQueue.Work;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.util.ResourceBundle;
import java.util.function.BooleanSupplier;
import java.util.function.Consumer;
import java.util.function.LongSupplier;
import java.util.random.RandomGenerator;
import org.jspecify.annotations.Nullable;

/**
 * Runs the production storage engine in virtual time on a {@link SimulatedDisk} instead of LMDB. A
 * sync takes time, and a crash can occur before, during or after it.
 */
public final class SimulatedShard implements EngineRuntime {

    /** Runs a task after a delay in virtual time. */
    @FunctionalInterface
    public interface Delay {

        /** Runs the task once the time has passed. */
        void after(long nanos, Runnable task);
    }

    /**
     * The simulated environment of a shard.
     *
     * @param syncNanos how long the next sync takes
     */
    public record World(
            Mailbox mailbox,
            Delay delay,
            LongSupplier nanos,
            LongSupplier wallMillis,
            LongSupplier syncNanos,
            RandomGenerator random) {}

    private final World world;
    private final SimulatedDisk disk;
    private final Engine engine;
    private @Nullable Drain drain;
    private @Nullable Runnable closed;
    private boolean busy;
    private boolean woken;
    private boolean syncing;
    private boolean finished;
    private boolean dead;
    private long timers;
    private BooleanSupplier rejectsReads = () -> false;

    /** Opens the shard that the disk holds, or makes one. */
    public SimulatedShard(
            SimulatedDisk disk, Partitioner partitioner, StorageSettings settings, World world) {
        this.disk = disk;
        this.world = world;
        try {
            engine = Engine.open(disk.opened(settings), this, partitioner, settings);
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
        engine.logDeltas();
        disk.checkRecovered();
    }

    public Engine engine() {
        return engine;
    }

    /** Soon the tables take over all that is in the log. */
    public void drain() {
        engine.writer().wantDrain();
    }

    /** From now on scans and listings are rejected as often as this says. */
    public void rejectReads(BooleanSupplier rejects) {
        rejectsReads = rejects;
    }

    /** Whether the log holds anything that the tables do not. */
    public boolean isAhead() {
        return engine.layers().isOverTables();
    }

    /**
     * Ends as the process does that is killed: what was not synced is lost, or some of it, and
     * nobody hears from the engine again.
     */
    public void crash() {
        if (dead) {
            return;
        }
        dead = true;
        Drain draining = drain;
        if (draining != null && world.random().nextBoolean()) {
            draining.run();
        }
        if (syncing) {
            disk.whileDying(world.random(), this::syncInVain);
        }
    }

    private void syncInVain() {
        try {
            engine.writer().sync();
        } catch (IOException | RuntimeException _) {
            // Nobody is left to hear of it.
        }
    }

    private void later(long nanos, Runnable task) {
        world.delay()
                .after(
                        nanos,
                        () -> {
                            if (!dead) {
                                task.run();
                            }
                        });
    }

    @Override
    public void wakeWriter() {
        woken = true;
        if (!busy && !finished) {
            busy = true;
            later(0, this::turn);
        }
    }

    /**
     * No disk here fails permanently, so that whatever stops a shard is a mistake in the engine.
     */
    private static void guarded(EngineRuntime.Work work) {
        try {
            work.run();
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }

    private void turn() {
        woken = false;
        guarded(() -> {
            if (engine.writer().isFinished()) {
                finish();
            } else if (engine.writer().begin()) {
                // Once the group is shown: whoever keeps account of all writes hears of it first.
                post(() -> {
                    syncing = true;
                    later(world.syncNanos().getAsLong(), this::sync);
                });
            } else {
                proceed();
            }
        });
    }

    private void sync() {
        guarded(() -> {
            syncing = false;
            engine.writer().sync();
            proceed();
        });
    }

    private void proceed() throws IOException {
        engine.writer().proceed();
        busy = false;
        long wait = engine.writer().waitNanos();
        long timer = ++timers;
        if (woken || wait == 0) {
            wakeWriter();
        } else if (wait < Long.MAX_VALUE) {
            later(
                    wait,
                    () -> {
                        if (timer == timers) {
                            wakeWriter();
                        }
                    });
        }
    }

    private void finish() throws IOException {
        engine.writer().finish();
        finished = true;
        Runnable told = closed;
        if (told != null) {
            post(told);
        }
    }

    @Override
    public void close(Runnable release, Runnable then) {
        closed = then;
        if (finished) {
            post(then);
        }
    }

    /** A commit to the tables, which completes later, or immediately if a caller waits for it. */
    private final class Drain implements Commit {

        private final Work work;
        private boolean done;
        private @Nullable IOException fault;

        Drain(Work work) {
            this.work = work;
        }

        private void run() {
            if (!done) {
                done = true;
                drain = null;
                try {
                    work.run();
                } catch (IOException e) {
                    fault = e;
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
            if (fault != null) {
                throw fault;
            }
        }
    }

    @Override
    public Commit commit(Work work) {
        Drain begun = new Drain(work);
        drain = begun;
        later(world.syncNanos().getAsLong(), begun::run);
        return begun;
    }

    @Override
    public void post(Runnable task) {
        world.mailbox()
                .post(() -> {
                    if (!dead) {
                        task.run();
                    }
                });
    }

    @Override
    public long nanos() {
        return world.nanos().getAsLong();
    }

    @Override
    public long wallMillis() {
        return world.wallMillis().getAsLong();
    }

    @Override
    public RandomGenerator random() {
        return world.random();
    }

    @Override
    public System.Logger log() {
        return Silence.SILENCE;
    }

    @Override
    public boolean readMuch(boolean isUrgent, Runnable task) {
        boolean takes = !dead && !rejectsReads.getAsBoolean();
        if (takes) {
            task.run();
        }
        return takes;
    }

    @Override
    public <T> void read(Lookup<T> lookup, Consumer<T> listener) {
        T found = dead ? null : lookup.read().get();
        if (found != null) {
            listener.accept(found);
        }
    }

    /** A logger that discards everything, because simulated disks fail on purpose. */
    private enum Silence implements System.Logger {
        SILENCE;

        @Override
        public String getName() {
            return "silence";
        }

        @Override
        public boolean isLoggable(Level level) {
            return false;
        }

        @Override
        public void log(
                Level level,
                @Nullable ResourceBundle words,
                String message,
                @Nullable Throwable thrown) {}

        @Override
        public void log(
                Level level,
                @Nullable ResourceBundle words,
                String message,
                @Nullable Object @Nullable ... parameters) {}
    }
}
