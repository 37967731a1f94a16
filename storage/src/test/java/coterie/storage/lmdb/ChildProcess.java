package coterie.storage.lmdb;

import coterie.ring.await.Await;
import java.io.BufferedReader;
import java.io.IOException;
import java.io.InputStream;
import java.io.InputStreamReader;
import java.io.UncheckedIOException;
import java.io.Writer;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.concurrent.TimeUnit;
import java.util.function.Predicate;

/**
 * A child JVM that runs a test's main class, and communicates in lines over standard input and
 * output.
 */
final class ChildProcess implements AutoCloseable {

    private final Process process;
    private final Writer input;
    private final List<String> lines = new ArrayList<>();
    private final Thread reader;
    private boolean atEnd;

    ChildProcess(Class<?> main, Map<String, String> environment, String... arguments)
            throws IOException {
        List<String> command =
                new ArrayList<>(
                        List.of(
                                System.getProperty("java.home") + "/bin/java",
                                "-XX:TieredStopAtLevel=1",
                                "-Xlog:disable",
                                "-Xlog:all=error:stderr",
                                "-XX:+UseSerialGC",
                                "-Xshare:auto",
                                "-Xmx256m",
                                "-ea",
                                "--add-opens=java.base/java.nio=ALL-UNNAMED",
                                "--add-exports=java.base/sun.nio.ch=ALL-UNNAMED",
                                "--enable-native-access=ALL-UNNAMED",
                                "--sun-misc-unsafe-memory-access=allow",
                                "-cp",
                                System.getProperty("java.class.path"),
                                main.getName()));
        command.addAll(List.of(arguments));
        ProcessBuilder builder = new ProcessBuilder(command);
        builder.environment().putAll(environment);
        process = builder.start();
        input = process.outputWriter(StandardCharsets.UTF_8);
        reader = Thread.ofPlatform().daemon().name("child-output").start(this::readOutput);
        Thread.ofPlatform().daemon().name("child-log").start(this::relayLog);
    }

    /**
     * Copies the child's standard error, because an inherited stream would be printed for passing
     * tests too.
     */
    private void relayLog() {
        try (InputStream log = process.getErrorStream()) {
            log.transferTo(System.err);
        } catch (IOException e) {
            // Closing the process closes the stream.
        }
    }

    private void readOutput() {
        try (BufferedReader output =
                new BufferedReader(
                        new InputStreamReader(process.getInputStream(), StandardCharsets.UTF_8))) {
            StringBuilder line = new StringBuilder();
            for (int c = output.read(); c >= 0; c = output.read()) {
                if (c != '\n') {
                    line.append((char) c);
                    continue;
                }
                add(line.toString());
                line.setLength(0);
            }
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        } finally {
            onEndOfOutput();
        }
    }

    private synchronized void add(String line) {
        lines.add(line);
        notifyAll();
    }

    private synchronized void onEndOfOutput() {
        atEnd = true;
        notifyAll();
    }

    void send(String line) throws IOException {
        input.write(line + "\n");
        input.flush();
    }

    /** The complete output lines so far. */
    synchronized List<String> lines() {
        return List.copyOf(lines);
    }

    synchronized int lineCount() {
        return lines.size();
    }

    /** Waits for a matching output line, which may already have arrived. */
    synchronized String await(Predicate<String> condition) throws InterruptedException {
        long deadlineNanos = System.nanoTime() + Await.LIMIT.toNanos();
        for (int index = 0; ; ) {
            for (; index < lines.size(); index++) {
                if (condition.test(lines.get(index))) {
                    return lines.get(index);
                }
            }
            long remainingMillis = TimeUnit.NANOSECONDS.toMillis(deadlineNanos - System.nanoTime());
            if (atEnd || remainingMillis <= 0) {
                throw new AssertionError("no matching line; the child printed " + lines);
            }
            wait(remainingMillis);
        }
    }

    /** Waits until the given number of lines has arrived, or the child has exited. */
    synchronized void awaitLineCount(int count) throws InterruptedException {
        long deadlineNanos = System.nanoTime() + Await.LIMIT.toNanos();
        while (lines.size() < count && !atEnd) {
            long remainingMillis = TimeUnit.NANOSECONDS.toMillis(deadlineNanos - System.nanoTime());
            if (remainingMillis <= 0) {
                throw new AssertionError(
                        "only " + lines.size() + " of " + count + " lines arrived");
            }
            wait(remainingMillis);
        }
    }

    /** Kills the child as {@code kill -9} does, and waits for its remaining output. */
    void kill() throws InterruptedException {
        // Process.destroyForcibly would close the pipe before it is read.
        process.toHandle().destroyForcibly();
        process.waitFor();
        reader.join();
    }

    /** Returns the exit code. */
    int awaitExit() throws InterruptedException {
        int status = Await.exitStatus(process);
        reader.join();
        return status;
    }

    @Override
    public void close() {
        process.toHandle().destroyForcibly();
        process.onExit().join();
    }
}
