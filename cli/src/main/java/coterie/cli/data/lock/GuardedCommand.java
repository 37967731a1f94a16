package coterie.cli.data.lock;

import coterie.cli.api.ProblemException;
import coterie.cli.api.UnreachableException;
import coterie.cli.command.ExitStatus;
import coterie.replication.transport.ElapsedTime;
import java.io.IOException;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicBoolean;

/** Runs an external command only for as long as a lock is held. */
final class GuardedCommand {

    /** A pause does not count the time that a machine sleeps, so that none may be long. */
    private static final long LONGEST_PAUSE_NANOS = TimeUnit.MILLISECONDS.toNanos(100);

    private static final int ENDED_BY_SIGKILL = 128 + 9;

    private final ProcessTree processes;
    private final Watchdog watchdog;
    private final HeldLock lock;
    private final AtomicBoolean isToEnd = new AtomicBoolean();
    private boolean isLost;
    private volatile String trouble = "no renewal succeeded in time";

    GuardedCommand(ProcessTree processes, Watchdog watchdog, HeldLock lock) {
        this.processes = processes;
        this.watchdog = watchdog;
        this.lock = lock;
    }

    /**
     * Starts the command, renews the lock until all its processes have ended, ends them if that
     * fails, and releases the lock. A signal that ends this process ends the command first.
     *
     * @return the command's exit status
     * @throws IOException where the command cannot be started
     */
    int run(ProcessBuilder command) throws IOException, InterruptedException {
        CompletableFuture<Integer> ended = new CompletableFuture<>();
        Thread ending = new Thread(() -> endWithCommand(ended), "stop");
        // The hook comes first, or an early signal would leave the command running unguarded.
        Runtime.getRuntime().addShutdownHook(ending);
        int status = ExitStatus.USAGE.code();
        try {
            watchdog.expect(command, untilWatchdogActs());
            status = watch(processes.start(command));
            return status;
        } finally {
            try {
                release();
            } finally {
                ended.complete(status);
            }
            try {
                Runtime.getRuntime().removeShutdownHook(ending);
            } catch (IllegalStateException e) {
                // The process is ending already, and the hook ends it with the command's status.
            }
        }
    }

    private void endWithCommand(CompletableFuture<Integer> status) {
        isToEnd.set(true);
        Runtime.getRuntime().halt(status.join());
    }

    private int watch(Process command) throws InterruptedException {
        long renewedNanos = ElapsedTime.nanos() - lock.ttlNanos();
        long pauseNanos = Math.min(lock.ttlNanos() / 50, LONGEST_PAUSE_NANOS);
        while (armWatchdog()) {
            LockAction duty = lock.duty();
            if (duty == LockAction.KILL) {
                reportLoss();
                processes.kill();
                break;
            }
            if (duty == LockAction.TERMINATE && !isLost) {
                reportLoss();
                processes.terminate();
            } else if (isToEnd.getAndSet(false) && !isLost) {
                processes.passOnSignal();
            }
            // A renewal that gets no answer does not keep the next from being tried.
            boolean isDue = ElapsedTime.nanos() - renewedNanos >= lock.ttlNanos() / 6;
            if (duty != LockAction.NOTHING && isDue) {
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
        if (status == ENDED_BY_SIGKILL && lock.duty() == LockAction.KILL) {
            reportLoss(); // the watchdog has acted while this process was stopped
        }
        return status;
    }

    /** Returns whether any process of the command is left. */
    private boolean armWatchdog() {
        List<ProcessHandle> roots = processes.roots();
        watchdog.arm(roots, untilWatchdogActs());
        return !roots.isEmpty();
    }

    /** After {@link LockAction#KILL} is due, and before the lock expires. */
    private Duration untilWatchdogActs() {
        return Duration.ofNanos(lock.ttlNanos() / 100 * 95 - lock.ageNanos());
    }

    private void renew() {
        try {
            if (!lock.renew()) {
                trouble = "it is no longer held";
            }
        } catch (ProblemException | UnreachableException e) {
            trouble = String.valueOf(e.getMessage());
        }
    }

    private void reportLoss() {
        if (!isLost) {
            isLost = true;
            System.err.println(
                    "lost: the lock was lost, and the command was terminated: " + trouble);
        }
    }

    private void release() {
        LockAction duty = lock.duty();
        if (duty == LockAction.TERMINATE || duty == LockAction.KILL) {
            return; // it is lost, or the node is silent and would keep this process waiting
        }
        try {
            lock.release();
        } catch (ProblemException | UnreachableException e) {
            System.err.println(
                    "coterie: the lock was not released and will expire: " + e.getMessage());
        }
    }
}
