package coterie.cli.data.lock;

import static java.nio.charset.StandardCharsets.US_ASCII;

import java.io.IOException;
import java.lang.ProcessBuilder.Redirect;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collection;
import java.util.List;
import java.util.UUID;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/**
 * A separate shell process that kills the guarded command if this JVM can no longer renew the lock:
 * after SIGKILL, a crash or SIGSTOP.
 */
final class Watchdog implements AutoCloseable {

    /**
     * Each input line has a timeout in seconds for the next line, followed by process ids or an
     * environment marker. A shell without {@code read -t} notices only the end of the input. Bash
     * 3.2, which macOS has, accepts only whole seconds.
     */
    private static final String SCRIPT =
            """
            trap '' HUP INT QUIT ABRT USR1 USR2 ALRM TERM TSTP
            end() {
                kill -STOP "$1" || return
                for child in $(cat /proc/"$1"/task/*/children); do end "$child"; done
                kill -KILL "$1"
            }
            timed= limit= pids=
            if echo | read -t 9 line; then timed=whole; fi
            if echo | read -t 9.5 line; then timed=exact; fi
            echo
            while read $limit seconds more; do
                [ "$timed" != whole ] || seconds=$((${seconds%.*} > 0 ? ${seconds%.*} : 1))
                pids=$more limit=${timed:+-t $seconds}
            done
            case $pids in *=*)
                marked() { grep -lzxF "$1" /proc/[0-9]*/environ | cut -d/ -f3; }
                for pid in $(marked "$pids"); do end "$pid"; done
                sleep 0.1 # a process has the mark only after its exec
                pids=$(marked "$pids")
            esac
            for pid in $pids; do end "$pid"; done
            """;

    private final Process shell;
    private final String marker = UUID.randomUUID().toString();

    private Watchdog(Process shell) {
        this.shell = shell;
    }

    /** Returns once the shell ignores signals. */
    static Watchdog start() throws IOException {
        List<String> command = new ArrayList<>();
        // In its own session, the shell is unaffected by a SIGKILL
        // or SIGSTOP sent to this process group.
        installed("/usr/bin/setsid", "/bin/setsid").limit(1).forEach(command::add);
        command.add(installed("/bin/bash").findFirst().orElse("/bin/sh"));
        command.addAll(List.of("-c", SCRIPT));
        ProcessBuilder builder = new ProcessBuilder(command).redirectError(Redirect.DISCARD);
        builder.environment().keySet().retainAll(List.of("PATH"));
        Process shell = builder.start();
        var _ = shell.getInputStream().read();
        return new Watchdog(shell);
    }

    private static Stream<String> installed(String... programs) {
        return Stream.of(programs).filter(program -> Files.isExecutable(Path.of(program)));
    }

    /**
     * Covers the time from a command's start to the first {@link #arm}, when its process id is not
     * yet known: the shell finds it by a marker in its environment.
     */
    void armBeforeStart(ProcessBuilder command, Duration timeout) {
        command.environment().put("COTERIE_WATCHDOG", marker);
        send(timeout, " COTERIE_WATCHDOG=" + marker);
    }

    /**
     * Makes the shell kill these processes and their descendants unless it is armed again before
     * the timeout.
     */
    void arm(Collection<ProcessHandle> processes, Duration timeout) {
        send(
                timeout,
                processes.stream()
                        .map(process -> " " + process.pid())
                        .collect(Collectors.joining()));
    }

    private void send(Duration timeout, String pids) {
        String line = Math.max(1, timeout.toMillis()) / 1_000.0 + pids + "\n";
        try {
            shell.getOutputStream().write(line.getBytes(US_ASCII));
            shell.getOutputStream().flush();
        } catch (IOException _) {
            // The shell was killed. This process still guards the command.
        }
    }

    /**
     * Closes the shell's input. The shell then kills the most recently registered processes and
     * exits.
     */
    @Override
    public void close() {
        try {
            shell.getOutputStream().close();
        } catch (IOException _) {
            // The shell has already exited.
        }
    }
}
