package coterie.cli.data.lock;

import java.io.IOException;
import java.lang.ProcessBuilder.Redirect;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Set;
import java.util.concurrent.TimeUnit;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * A command and all processes that it starts. On Linux this process adopts their orphans, so none
 * escapes. Elsewhere a process is missed if its parent ends before the next scan.
 */
final class ProcessTree implements AutoCloseable {

    /**
     * Limits the frequency of scans, because each one reads the state of every process on the
     * machine.
     */
    private static final long SCAN_INTERVAL_NANOS = TimeUnit.MILLISECONDS.toNanos(500);

    private static final long GROUP_SIGNAL_MILLIS = 100;
    private static final int ENDED_BY_SIGTERM = 128 + 15;
    private static final int MAX_KILL_ROUNDS = 100;

    private final boolean adoptsOrphans;

    /** An idle child that shows whether a signal went to the whole process group. */
    private final @Nullable Process signalProbe;

    /**
     * Child processes that do not belong to the command, such as those inherited from a shell that
     * started the JVM with exec.
     */
    private final List<ProcessHandle> unrelatedChildren;

    /** Every process of the command is in this set or descends from one that is. */
    private final Set<ProcessHandle> roots = new LinkedHashSet<>();

    private long commandPid;
    private long scannedNanos = System.nanoTime();

    ProcessTree(boolean isProcessControlEnabled) throws IOException {
        adoptsOrphans = isProcessControlEnabled && LinuxProcess.adoptOrphans();
        if (adoptsOrphans) {
            LinuxProcess.ignoreFatalSignals();
        }
        signalProbe =
                adoptsOrphans
                        ? new ProcessBuilder("/bin/sh", "-c", "read line")
                                .redirectError(Redirect.DISCARD)
                                .start()
                        : null;
        unrelatedChildren = ProcessHandle.current().children().toList();
    }

    Process start(ProcessBuilder builder) throws IOException {
        Process command = builder.start();
        commandPid = command.pid();
        roots.add(command.toHandle());
        return command;
    }

    /** Returns the live processes from which all others descend; empty once all have exited. */
    List<ProcessHandle> roots() {
        boolean hasEnded = roots.removeIf(root -> !root.isAlive() || tryReap(root));
        if (hasEnded || System.nanoTime() - scannedNanos >= SCAN_INTERVAL_NANOS) {
            scan();
        }
        return List.copyOf(roots);
    }

    private boolean tryReap(ProcessHandle child) {
        // The JDK reaps the command itself, and needs its exit status.
        return adoptsOrphans && child.pid() != commandPid && LinuxProcess.reap(child);
    }

    private void scan() {
        scannedNanos = System.nanoTime();
        if (!adoptsOrphans) {
            roots.addAll(allProcesses());
            return;
        }
        // A process that ends during a scan may leave children that the scan has missed.
        do {
            ProcessHandle.current()
                    .children()
                    .filter(child -> !unrelatedChildren.contains(child))
                    .forEach(roots::add);
        } while (roots.removeIf(root -> !root.isAlive() || tryReap(root)));
    }

    private List<ProcessHandle> allProcesses() {
        return Stream.concat(
                        roots.stream(),
                        roots.stream()
                                .filter(root -> root.parent().filter(roots::contains).isEmpty())
                                .flatMap(ProcessHandle::descendants))
                .distinct()
                .toList();
    }

    /** Sends SIGTERM to all processes. */
    void terminate() {
        scan();
        allProcesses().forEach(ProcessHandle::destroy);
    }

    /**
     * Forwards a signal that this process received, as SIGTERM. Skips processes that have just
     * received SIGTERM through the process group, because a second one would abort their clean-up.
     */
    void forwardSignal() throws InterruptedException {
        boolean wasGroupSignalled =
                signalProbe != null
                        && signalProbe.waitFor(GROUP_SIGNAL_MILLIS, TimeUnit.MILLISECONDS)
                        && signalProbe.exitValue() == ENDED_BY_SIGTERM;
        scan();
        allProcesses().stream()
                .filter(process ->
                        !wasGroupSignalled || !LinuxProcess.isInSameProcessGroup(process))
                .forEach(ProcessHandle::destroy);
    }

    /** Sends SIGKILL to all processes, including those that they start meanwhile. */
    void kill() {
        Set<ProcessHandle> killed = new LinkedHashSet<>();
        for (int round = 0; round < MAX_KILL_ROUNDS; round++) {
            scan();
            List<ProcessHandle> processes = allProcesses();
            processes.forEach(ProcessHandle::destroyForcibly);
            if (!killed.addAll(processes)) {
                return;
            }
        }
    }

    @Override
    public void close() {
        if (signalProbe != null) {
            signalProbe.destroy();
        }
    }
}
