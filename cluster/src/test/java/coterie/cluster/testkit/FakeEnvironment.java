package coterie.cluster.testkit;

import coterie.cluster.environment.Environment;
import coterie.cluster.message.Message;
import coterie.ring.NodeId;
import coterie.ring.Partitioner;
import coterie.storage.Mailbox;
import coterie.storage.core.runtime.StorageSettings;
import coterie.storage.testkit.SimulatedDisk;
import coterie.storage.testkit.SimulatedShard;
import coterie.storage.testkit.VirtualTime;
import java.util.SplittableRandom;
import java.util.function.BiConsumer;
import java.util.random.RandomGenerator;

/** The environment and mailbox of one process in virtual time. It can drift, pause and crash. */
public class FakeEnvironment implements Environment, Mailbox {

    private final VirtualTime time;
    private final RandomGenerator random;
    private final BiConsumer<NodeId, Message> outbox;
    private ClockDrift drift = ClockDrift.NONE;
    private long originNanos;
    private long pausedUntilNanos;
    private boolean isCrashed;
    private boolean isCongested;
    private int timersFired;

    /**
     * @param outbox receives each message that the process sends, with its recipient
     */
    public FakeEnvironment(
            VirtualTime time, RandomGenerator random, BiConsumer<NodeId, Message> outbox) {
        this.time = time;
        this.random = random;
        this.outbox = outbox;
    }

    /** Creates an environment that fails the test if a message is sent. */
    public FakeEnvironment(VirtualTime time) {
        this(
                time,
                new SplittableRandom(1),
                (to, message) -> {
                    throw new AssertionError("unexpected " + message + " to " + to);
                });
    }

    /** Sets the monotonic clock's reading at virtual time 0, and its drift. */
    public void setClock(long newOriginNanos, ClockDrift newDrift) {
        originNanos = newOriginNanos;
        drift = newDrift;
    }

    /** Defers all tasks until the duration has passed. */
    public void pause(long nanos) {
        pausedUntilNanos = time.nanos() + nanos;
    }

    /** Permanently stops running tasks. */
    public void crash() {
        isCrashed = true;
    }

    /** Sets whether the queues for all peers are full. */
    public void setCongested(boolean isFull) {
        isCongested = isFull;
    }

    public int timersFired() {
        return timersFired;
    }

    /** Runs the task now, or after the pause, or never if the process has crashed. */
    public void run(Runnable task) {
        if (isCrashed) {
            return;
        }
        if (time.nanos() < pausedUntilNanos) {
            runAfter(pausedUntilNanos - time.nanos(), task);
        } else {
            task.run();
        }
    }

    /** Calls {@link #run} after a delay, which the clock's drift does not affect. */
    public void runAfter(long delayNanos, Runnable task) {
        time.schedule(delayNanos, () -> run(task));
    }

    /** Opens a storage engine in this process. */
    public SimulatedShard openShard(
            SimulatedDisk disk,
            Partitioner partitioner,
            StorageSettings settings,
            long syncNanos,
            RandomGenerator diskRandom) {
        SimulatedShard.ShardEnvironment shardEnvironment =
                new SimulatedShard.ShardEnvironment(
                        this,
                        this::runAfter,
                        this::nanos,
                        this::wallMillis,
                        () -> syncNanos,
                        diskRandom);
        return new SimulatedShard(disk, partitioner, settings, shardEnvironment);
    }

    @Override
    public void post(Runnable task) {
        runAfter(0, task);
    }

    @Override
    public long nanos() {
        return originNanos + drift.toLocalNanos(time.nanos());
    }

    @Override
    public long wallMillis() {
        return time.wallMillis();
    }

    @Override
    public RandomGenerator random() {
        return random;
    }

    @Override
    public void send(NodeId to, Message message) {
        outbox.accept(to, message);
    }

    @Override
    public boolean isCongested(NodeId peer) {
        return isCongested;
    }

    @Override
    public final Timer schedule(long delayNanos, Runnable task) {
        OneShotTimer timer = new OneShotTimer(task);
        scheduleTimer(delayNanos, timer);
        return timer;
    }

    /** Schedules the timer. A simulation overrides this to inject its own faults. */
    protected void scheduleTimer(long delayNanos, OneShotTimer timer) {
        runAfter(drift.toRealNanos(delayNanos), timer);
    }

    /** A timer that can be cancelled until its task runs, even while that waits in a mailbox. */
    protected final class OneShotTimer implements Timer, Runnable {

        private final Runnable task;
        private boolean isPending = true;

        private OneShotTimer(Runnable task) {
            this.task = task;
        }

        public boolean isPending() {
            return isPending;
        }

        @Override
        public void run() {
            if (isPending) {
                isPending = false;
                timersFired++;
                task.run();
            }
        }

        @Override
        public void cancel() {
            isPending = false;
        }
    }
}
