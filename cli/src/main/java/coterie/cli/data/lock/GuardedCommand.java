package coterie.cli.data.lock;

import coterie.cli.api.RequestException;
import coterie.cli.command.ExitStatus;
import coterie.cluster.transport.ElapsedTime;
import java.io.IOException;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicBoolean;

/** Runs an external command only for as long as a lock is held. */
final class GuardedCommand {

    /** Sleeps must be short, because the sleep timer stops while the machine is suspended. */
    private static final long MAX_PAUSE_NANOS = TimeUnit.MILLISECONDS.toNanos(100);

    private static final int ENDED_BY_SIGKILL = 128 + 9;

    private final ProcessTree processes;
    private final Watchdog watchdog;
    private final HeldLock lock;
    private final AtomicBoolean hasPendingSignal = new AtomicBoolean();
    private boolean isLockLost;
    private volatile String lossReason = "no renewal succeeded in time";

    GuardedCommand(ProcessTree processes, Watchdog watchdog, HeldLock lock) {
        this.processes = processes;
        this.watchdog = watchdog;
        this.lock = lock;
    }

    /**
     * Starts the command, renews the lock until all of the command's processes have exited, and
     * releases it. Terminates the processes if renewal fails, or before this process exits on a
     * signal.
     *
     * @return the command's exit status
     * @throws IOException if the command cannot be started
     */
    int run(ProcessBuilder command) throws IOException, InterruptedException {
        CompletableFuture<Integer> exitStatus = new CompletableFuture<>();
        Thread shutdownHook = new Thread(() -> onShutdown(exitStatus), "stop");
        // The hook comes first, or an early signal would leave the command running unguarded.
        Runtime.getRuntime().addShutdownHook(shutdownHook);
        int status = ExitStatus.USAGE.code();
        try {
            watchdog.armBeforeStart(command, watchdogTimeout());
            status = watch(processes.start(command));
            return status;
        } finally {
            try {
                release();
            } finally {
                exitStatus.complete(status);
            }
            try {
                Runtime.getRuntime().removeShutdownHook(shutdownHook);
            } catch (IllegalStateException e) {
                // The JVM is already shutting down, and the hook exits with the command's status.
            }
        }
    }

    private void onShutdown(CompletableFuture<Integer> status) {
        hasPendingSignal.set(true);
        Runtime.getRuntime().halt(status.join());
    }

    private int watch(Process command) throws InterruptedException {
        long renewedNanos = ElapsedTime.nanos() - lock.ttlNanos();
        long pauseNanos = Math.min(lock.ttlNanos() / 50, MAX_PAUSE_NANOS);
        while (armWatchdogAndCheckRunning()) {
            LockAction action = lock.dueAction();
            if (action == LockAction.KILL) {
                reportLockLost();
                processes.kill();
                break;
            }
            if (action == LockAction.TERMINATE && !isLockLost) {
                reportLockLost();
                processes.terminate();
            } else if (hasPendingSignal.getAndSet(false) && !isLockLost) {
                processes.forwardSignal();
            }
            // Each renewal runs on its own thread,
            // so that a hanging request does not delay the next renewal.
            boolean isRenewalDue = ElapsedTime.nanos() - renewedNanos >= lock.ttlNanos() / 6;
            if (action != LockAction.NOTHING && isRenewalDue) {
                renewedNanos = ElapsedTime.nanos();
                Thread.ofVirtual().start(this::renew);
            }
            if (command.isAlive()) {
                command.waitFor(pauseNanos, TimeUnit.NANOSECONDS);
            } else {
                TimeUnit.NANOSECONDS.sleep(pauseNanos);
            }
        }
        watchdog.arm(List.of(), Duration.ZERO);
        int status = command.waitFor();
        if (status == ENDED_BY_SIGKILL && lock.dueAction() == LockAction.KILL) {
            reportLockLost(); // the watchdog killed the command while this process was suspended
        }
        return status;
    }

    /** Returns whether any process of the command is left. */
    private boolean armWatchdogAndCheckRunning() {
        List<ProcessHandle> roots = processes.roots();
        watchdog.arm(roots, watchdogTimeout());
        return !roots.isEmpty();
    }

    /**
     * Returns the time until 95% of the TTL has elapsed, which is after {@link LockAction#KILL} is
     * due and before the lock expires.
     */
    private Duration watchdogTimeout() {
        return Duration.ofNanos(lock.ttlNanos() / 100 * 95 - lock.nanosSinceRenewal());
    }

    private void renew() {
        try {
            if (!lock.renew()) {
                lossReason = "it is no longer held";
            }
        } catch (RequestException e) {
            lossReason = String.valueOf(e.getMessage());
        }
    }

    private void reportLockLost() {
        if (!isLockLost) {
            isLockLost = true;
            System.err.println(
                    "lost: the lock was lost, and the command was terminated: " + lossReason);
        }
    }

    private void release() {
        LockAction action = lock.dueAction();
        if (action == LockAction.TERMINATE || action == LockAction.KILL) {
            return; // the lock is lost, or the node is unresponsive and would delay the exit
        }
        try {
            lock.release();
        } catch (RequestException e) {
            System.err.println(
                    "coterie: the lock was not released and will expire: " + e.getMessage());
        }
    }
}
