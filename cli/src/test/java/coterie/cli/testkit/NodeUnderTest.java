package coterie.cli.testkit;

import coterie.ring.await.Await;
import coterie.ring.ports.TestPorts;
import java.io.BufferedReader;
import java.io.File;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.stream.Stream;

/** A child process that runs a {@code coterie} command, usually {@code serve}. */
public final class NodeUnderTest implements AutoCloseable {

    private final Process process;
    private final Path stderrFile;
    private final BufferedReader out;
    private final String arguments;
    private boolean isLogCopied;

    private NodeUnderTest(Process process, Path stderrFile, String arguments) {
        this.arguments = arguments;
        this.process = process;
        this.stderrFile = stderrFile;
        this.out = process.inputReader(StandardCharsets.UTF_8);
    }

    public static NodeUnderTest start(Path directory, String... arguments) {
        return start(directory, List.of(), arguments);
    }

    public static NodeUnderTest start(
            Path directory, List<String> javaOptions, String... arguments) {
        return start(directory, javaOptions, Map.of(), arguments);
    }

    public static NodeUnderTest start(
            Path directory,
            List<String> javaOptions,
            Map<String, String> variables,
            String... arguments) {
        List<String> command = new ArrayList<>(ArchivedClasses.javaCommand());
        command.add(LongTimeouts.JAVA_OPTION);
        command.addAll(javaOptions);
        command.add("coterie.cli.Main");
        command.addAll(List.of(arguments));
        try {
            Path stderrFile = Files.createTempFile(directory, "stderr", ".txt");
            ProcessBuilder builder = new ProcessBuilder(command);
            builder.environment().putAll(SmallReserve.VARIABLES);
            builder.environment().putAll(variables);
            Process process =
                    builder.redirectError(stderrFile.toFile())
                            .redirectInput(new File("/dev/null"))
                            .start();
            return new NodeUnderTest(process, stderrFile, String.join(" ", arguments));
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }

    /** Returns consecutive free ports. */
    public static List<Integer> freePorts(int count) {
        return TestPorts.next(count);
    }

    /** Waits for the next line of standard output. */
    public String nextLine() {
        try {
            return CompletableFuture.supplyAsync(this::readLine)
                    .get(Await.LIMIT_MILLIS, TimeUnit.MILLISECONDS);
        } catch (Exception e) {
            throw new IllegalStateException(
                    "no line was printed; on standard error: " + stderr(), e);
        }
    }

    private String readLine() {
        try {
            String line = out.readLine();
            return line == null ? "(end of output) " + stderr() : line;
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }

    public String stderr() {
        try {
            return Files.readString(stderrFile);
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }

    /** Sends SIGKILL, and waits for the exit. */
    public void kill() {
        process.destroyForcibly();
        exitStatus();
    }

    /** Sends SIGSTOP. The process's connections stay open. */
    public void pause() {
        signal("-STOP");
    }

    /** Sends SIGCONT. */
    public void resume() {
        signal("-CONT");
    }

    private void signal(String name) {
        try {
            String pid = Long.toString(process.pid());
            Process signal = new ProcessBuilder("kill", name, pid).inheritIO().start();
            if (signal.waitFor() != 0) {
                throw new IllegalStateException("kill " + name + " " + pid + " failed");
            }
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
            throw new IllegalStateException(e);
        }
    }

    /** Sends SIGTERM. */
    public void terminate() {
        process.destroy();
    }

    public int exitStatus() {
        try {
            if (process.waitFor(Await.LIMIT_MILLIS, TimeUnit.MILLISECONDS)) {
                copyLog();
                return process.exitValue();
            }
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
        }
        throw new IllegalStateException("the process did not end; on standard error: " + stderr());
    }

    /**
     * Copies the process's standard error to the test's output, which is printed if the test fails.
     */
    private void copyLog() {
        if (!isLogCopied && Files.exists(stderrFile)) {
            isLogCopied = true;
            System.err.println("--- coterie " + arguments + "\n" + stderr());
        }
    }

    @Override
    public void close() {
        kill();
    }

    /** Counts the event loops that have run a task, since only those have a thread. */
    public long eventLoopCount() throws IOException {
        return jcmd("Thread.print")
                .lines()
                .filter(line -> line.startsWith("\"vert.x-eventloop-thread-"))
                .count();
    }

    public Duration cpuTime() {
        return process.info().totalCpuDuration().orElseThrow();
    }

    public long pid() {
        return process.pid();
    }

    String jcmd(String... commands) throws IOException {
        String command = String.join("\n", commands);
        String program = System.getProperty("java.home") + "/bin/jcmd";
        String timeout = "-J-Dsun.tools.attach.attachTimeout=" + Await.LIMIT_MILLIS;
        Process jcmd = new ProcessBuilder(program, timeout, "" + process.pid(), command).start();
        return new String(jcmd.getInputStream().readAllBytes(), StandardCharsets.UTF_8).strip();
    }

    /** The memory and file descriptors that a process uses. */
    public record Footprint(long liveHeapMiB, long residentMiB, long descriptors) {}

    /** Measures after a full garbage collection. Resident memory excludes mapped files. */
    public Footprint footprint() throws IOException {
        Path proc = Path.of("/proc/" + process.pid());
        String total = jcmd("GC.class_histogram");
        String resident =
                Files.readString(proc.resolve("status"))
                        .replaceFirst("(?s).*RssAnon:\\s*(\\d+).*", "$1");
        try (Stream<Path> open = Files.list(proc.resolve("fd"))) {
            return new Footprint(
                    Long.parseLong(total.substring(total.lastIndexOf(' ') + 1)) >> 20,
                    Long.parseLong(resident) >> 10,
                    open.count());
        }
    }
}
