package coterie.benchmarks.peers;

import static java.nio.charset.StandardCharsets.ISO_8859_1;
import static java.nio.charset.StandardCharsets.UTF_8;

import coterie.benchmarks.load.Endpoint;
import coterie.benchmarks.load.ProcessCluster;
import coterie.benchmarks.load.SystemUnderTest;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.TimeUnit;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/** Another key-value store that is installed on this machine, to be compared with Coterie. */
public abstract class ExternalStore {
    static final int NODES = 3;
    static final String HOST = "127.0.0.1";

    private static final Duration TIMEOUT = Duration.ofMinutes(5);
    private static final long PAUSE_MILLIS = 200;
    private static final int SHOWN_LINES = 10;

    ExternalStore() {}

    /** Returns the store's name in reports. */
    public abstract String name();

    /** Describes the store's version, its configuration and the requests that it receives. */
    public abstract String describeSetup() throws IOException;

    /** Returns the command that installs the store, or null if it is installed. */
    public abstract @Nullable String installCommandIfMissing();

    /** Starts three nodes, and returns once all are ready. */
    public abstract SystemUnderTest start(ProcessCluster cluster)
            throws IOException, InterruptedException;

    static boolean isOnPath(String program) {
        return Stream.of(System.getenv().getOrDefault("PATH", "").split(":", -1))
                .anyMatch(directory -> Files.isExecutable(Path.of(directory, program)));
    }

    static String versionOf(String program) throws IOException {
        String output =
                new String(
                        new ProcessBuilder(program, "--version")
                                .start()
                                .getInputStream()
                                .readAllBytes(),
                        UTF_8);
        return output.replaceFirst("(?s).*?(\\d+\\.[\\d.]+).*", "$1");
    }

    static List<Endpoint> loopback(List<Integer> ports) {
        return ports.stream().map(port -> new Endpoint(HOST, port)).toList();
    }

    static Path directory(ProcessCluster cluster, int node) throws IOException {
        return Files.createDirectories(cluster.directory().resolve("n" + node));
    }

    /** Starts the next node in a directory of its own. */
    static void launch(ProcessCluster cluster, List<String> command) throws IOException {
        Path directory = directory(cluster, cluster.processes().size());
        cluster.launch(
                new ProcessBuilder(command)
                        .directory(directory.toFile())
                        .redirectErrorStream(true)
                        .redirectOutput(directory.resolve("log").toFile()));
    }

    /** Waits until a node's log contains the text. */
    final void awaitLogMessage(ProcessCluster cluster, int node, String text)
            throws IOException, InterruptedException {
        long startNanos = System.nanoTime();
        Path log = directory(cluster, node).resolve("log");
        while (!Files.readString(log, ISO_8859_1).contains(text)) {
            if (cluster.processes().get(node).waitFor(PAUSE_MILLIS, TimeUnit.MILLISECONDS)
                    || System.nanoTime() - startNanos > TIMEOUT.toNanos()) {
                List<String> lines = Files.readAllLines(log, ISO_8859_1);
                throw new IOException(
                        name()
                                + " failed to start: "
                                + String.join(
                                        "\n",
                                        lines.subList(
                                                Math.max(0, lines.size() - SHOWN_LINES),
                                                lines.size())));
            }
        }
    }
}
