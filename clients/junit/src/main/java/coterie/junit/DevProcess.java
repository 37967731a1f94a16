package coterie.junit;

import static java.nio.charset.StandardCharsets.UTF_8;

import java.io.BufferedReader;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Deque;
import java.util.List;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import java.util.stream.Stream;

/** A running {@code coterie dev}: its prompt, and the end of its log. Not thread-safe. */
final class DevProcess implements AutoCloseable {

    private static final int MAX_LOG_LINES = 200;
    private static final int TIMEOUT_SECONDS = 120;

    private final Process shell;
    private final Deque<String> log = new ArrayDeque<>();
    private final Thread logReader = daemon(this::readLog);

    /** A read that its caller has abandoned still consumes its line, so later responses match. */
    private final ExecutorService responseReader =
            Executors.newSingleThreadExecutor(DevProcess::daemon);

    DevProcess(int firstPort, List<String> options) throws IOException {
        List<String> arguments =
                new ArrayList<>(List.of("dev", "--http-port=" + firstPort, "--exit-on-eof"));
        arguments.addAll(options);
        shell = BundledServer.launch(arguments);
        logReader.start();
    }

    private static Thread daemon(Runnable task) {
        Thread thread = new Thread(task, "coterie-junit");
        thread.setDaemon(true);
        return thread;
    }

    /** Returns the URLs of n1, n2 and so on. */
    List<String> awaitReady(int nodesPerRegion) {
        String line = readLine();
        if (!line.startsWith("ready ")) {
            throw new IllegalStateException(
                    "the cluster printed '" + line + "' instead of 'ready'");
        }
        // The line has n10 before n2, but the five-digit ports follow the nodes' numbers.
        List<String> urls = Stream.of(line.split(" ", -1)).skip(1).sorted().toList();
        if (urls.size() > nodesPerRegion) {
            // With several regions, a table of the nodes follows.
            for (int row = 0; row <= urls.size(); row++) {
                readLine();
            }
        }
        return urls;
    }

    /** Runs a command, and throws unless its response starts with one of the given texts. */
    void run(String command, String... successes) {
        try {
            shell.getOutputStream().write((command + "\n").getBytes(UTF_8));
            shell.getOutputStream().flush();
        } catch (IOException e) {
            throw new IllegalStateException("the cluster has exited:\n" + log(), e);
        }
        String response = readLine();
        if (Stream.of(successes).noneMatch(response::startsWith)) {
            throw new IllegalStateException("'" + command + "' failed: " + response);
        }
    }

    private String readLine() {
        try {
            String line =
                    responseReader
                            .submit(shell.inputReader(UTF_8)::readLine)
                            .get(TIMEOUT_SECONDS, TimeUnit.SECONDS);
            if (line == null) {
                TimeUnit.SECONDS.timedJoin(logReader, TIMEOUT_SECONDS);
                throw new IllegalStateException("the cluster has exited:\n" + log());
            }
            return line;
        } catch (ExecutionException | TimeoutException e) {
            throw new IllegalStateException(
                    "the cluster did not respond within " + TIMEOUT_SECONDS + " s:\n" + log(), e);
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
            throw new IllegalStateException("interrupted while waiting for the cluster", e);
        }
    }

    private void readLog() {
        try (BufferedReader lines = shell.errorReader(UTF_8)) {
            lines.lines()
                    .filter(line -> !line.startsWith("NOTE: Picked up "))
                    .forEach(this::append);
        } catch (IOException | UncheckedIOException e) {
            append("the log cannot be read: " + e);
        }
    }

    private void append(String line) {
        synchronized (log) {
            if (log.size() == MAX_LOG_LINES) {
                log.removeFirst();
            }
            log.addLast(line);
        }
    }

    String log() {
        synchronized (log) {
            return String.join("\n", log);
        }
    }

    /** Kills the cluster, and waits until its files are deleted. */
    @Override
    public void close() throws IOException {
        responseReader.shutdownNow();
        // The shell's other children, such as rm, must finish.
        shell.children()
                .filter(child -> child.info().command().orElse("").endsWith("/java"))
                .forEach(ProcessHandle::destroyForcibly);
        try {
            // This stops a JVM that the launcher has yet to start.
            shell.getOutputStream().close();
        } finally {
            shell.onExit().orTimeout(TIMEOUT_SECONDS, TimeUnit.SECONDS).join();
        }
    }
}
