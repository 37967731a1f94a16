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

    /** A scan reads the state of every process on the machine. */
    private static final long SCAN_INTERVAL_NANOS = TimeUnit.MILLISECONDS.toNanos(500);

    private static final long GROUP_SIGNAL_MILLIS = 100;
    private static final int ENDED_BY_SIGTERM = 128 + 15;
    private static final int MAX_KILL_ROUNDS = 100;

    private final boolean adopts;

    /** An idle child that shows whether a signal went to the whole process group. */
    private final @Nullable Process witness;

    /** The children that do not belong to the command, such as those from before an exec. */
    private final List<ProcessHandle> others;

    /** All processes are among these or their descendants. */
    private final Set<ProcessHandle> roots = new LinkedHashSet<>();

    private long commandPid;
    private long scannedNanos = System.nanoTime();

    ProcessTree(boolean ownsProcess) throws IOException {
        adopts = ownsProcess && LinuxProcess.adoptOrphans();
        if (adopts) {
            LinuxProcess.surviveSignals();
        }
        witness =
                adopts
                        ? new ProcessBuilder("/bin/sh", "-c", "read line")
                                .redirectError(Redirect.DISCARD)
                                .start()
                        : null;
        others = ProcessHandle.current().children().toList();
    }

    Process start(ProcessBuilder builder) throws IOException {
        Process command = builder.start();
        commandPid = command.pid();
        roots.add(command.toHandle());
        return command;
    }

    /** Living processes whose descendants are all the rest; empty once all have ended. */
    List<ProcessHandle> roots() {
        boolean hasEnded = roots.removeIf(root -> !root.isAlive() || isReaped(root));
        if (hasEnded || System.nanoTime() - scannedNanos >= SCAN_INTERVAL_NANOS) {
            scan();
        }
        return List.copyOf(roots);
    }

    private boolean isReaped(ProcessHandle child) {
        // The JDK reaps the command itself, and needs its exit status.
        return adopts && child.pid() != commandPid && LinuxProcess.reap(child);
    }

    private void scan() {
        scannedNanos = System.nanoTime();
        if (!adopts) {
            roots.addAll(all());
            return;
        }
        // A process that ends during a scan may leave children that the scan has missed.
        do {
            ProcessHandle.current()
                    .children()
                    .filter(child -> !others.contains(child))
                    .forEach(roots::add);
        } while (roots.removeIf(root -> !root.isAlive() || isReaped(root)));
    }

    private List<ProcessHandle> all() {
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
        all().forEach(ProcessHandle::destroy);
    }

    /**
     * Passes on a signal to this process as SIGTERM. Processes that have just received SIGTERM as
     * members of the group get no second one, which would end their clean-up.
     */
    void passOnSignal() throws InterruptedException {
        boolean hasGroupGotIt =
                witness != null
                        && witness.waitFor(GROUP_SIGNAL_MILLIS, TimeUnit.MILLISECONDS)
                        && witness.exitValue() == ENDED_BY_SIGTERM;
        scan();
        all().stream()
                .filter(process -> !hasGroupGotIt || !LinuxProcess.isInOwnGroup(process))
                .forEach(ProcessHandle::destroy);
    }

    /** Sends SIGKILL to all processes, including those that they start meanwhile. */
    void kill() {
        Set<ProcessHandle> killed = new LinkedHashSet<>();
        for (int round = 0; round < MAX_KILL_ROUNDS; round++) {
            scan();
            List<ProcessHandle> found = all();
            found.forEach(ProcessHandle::destroyForcibly);
            if (!killed.addAll(found)) {
                return;
            }
        }
    }

    @Override
    public void close() {
        if (witness != null) {
            witness.destroy();
        }
    }
}
