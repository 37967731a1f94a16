package coterie.cli;

import coterie.replication.vertx.ElapsedTime;
import java.io.IOException;
import java.util.LinkedHashSet;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.stream.Stream;

/** A command that runs only as long as a lock is held. */
final class GuardedCommand {

    /** A pause does not count the time that a machine sleeps, so that none may be long. */
    private static final long LONGEST_PAUSE_NANOS = TimeUnit.MILLISECONDS.toNanos(100);

    private final Process process;
    private final HeldLock lock;
    private final Set<ProcessHandle> terminated = new LinkedHashSet<>();
    private final AtomicBoolean isToEnd;
    private volatile String trouble = "no renewal succeeded in time";

    private GuardedCommand(Process process, HeldLock lock, AtomicBoolean isToEnd) {
        this.isToEnd = isToEnd;
        this.process = process;
        this.lock = lock;
    }

    /**
     * Starts the command, renews the lock until the command has ended, ends it where that fails,
     * and gives the lock back. A signal that ends this process ends the command first.
     *
     * @return the command's exit status
     * @throws IOException where the command cannot be started
     */
    static int run(ProcessBuilder command, HeldLock lock) throws IOException, InterruptedException {
        AtomicBoolean isToEnd = new AtomicBoolean();
        CompletableFuture<Integer> ended = new CompletableFuture<>();
        Thread ending = new Thread(() -> endWithCommand(isToEnd, ended), "stop");
        // The hook comes first, or an early signal would leave the command running unguarded.
        Runtime.getRuntime().addShutdownHook(ending);
        int status = ExitStatus.USAGE.code();
        try {
            Process process = command.start();
            new GuardedCommand(process, lock, isToEnd).watch();
            status = process.waitFor();
            return status;
        } finally {
            try {
                release(lock);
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

    private static void endWithCommand(AtomicBoolean isToEnd, CompletableFuture<Integer> status) {
        isToEnd.set(true);
        Runtime.getRuntime().halt(status.join());
    }

    private void watch() throws InterruptedException {
        long renewedNanos = ElapsedTime.nanos() - lock.ttlNanos();
        long pauseNanos = Math.min(lock.ttlNanos() / 50, LONGEST_PAUSE_NANOS);
        while (isRunning()) {
            LockDuty duty = lock.duty();
            if (duty == LockDuty.KILL) {
                terminate(true);
                kill();
                return;
            }
            if (duty == LockDuty.TERMINATE || isToEnd.get()) {
                terminate(duty == LockDuty.TERMINATE);
            }
            // A renewal that gets no answer does not keep the next from being tried.
            boolean isDue = ElapsedTime.nanos() - renewedNanos >= lock.ttlNanos() / 6;
            if (duty != LockDuty.NOTHING && isDue && process.isAlive()) {
                renewedNanos = ElapsedTime.nanos();
                Thread.ofVirtual().start(this::renew);
            }
            if (process.waitFor(pauseNanos, TimeUnit.NANOSECONDS) && isRunning()) {
                TimeUnit.NANOSECONDS.sleep(pauseNanos);
            }
        }
    }

    /** A shell that is told to end may be gone before what it has started. */
    private boolean isRunning() {
        return process.isAlive() || terminated.stream().anyMatch(ProcessHandle::isAlive);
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

    private void terminate(boolean isLost) {
        if (terminated.isEmpty()) {
            if (isLost) {
                System.err.println(
                        "lost: the lock was lost, and the command was terminated: " + trouble);
            }
            handles().forEach(terminated::add);
            terminated.forEach(ProcessHandle::destroy);
        }
    }

    /** The command may have ended by now, and what it left behind have started more. */
    private void kill() {
        handles().forEach(terminated::add);
        terminated.addAll(terminated.stream().flatMap(ProcessHandle::descendants).toList());
        terminated.forEach(ProcessHandle::destroyForcibly);
    }

    private Stream<ProcessHandle> handles() {
        return Stream.concat(Stream.of(process.toHandle()), process.descendants());
    }

    private static void release(HeldLock lock) {
        LockDuty duty = lock.duty();
        if (duty == LockDuty.TERMINATE || duty == LockDuty.KILL) {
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
