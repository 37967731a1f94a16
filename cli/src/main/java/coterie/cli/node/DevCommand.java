package coterie.cli.node;

import coterie.cli.command.ExitStatus;
import coterie.cli.command.Subcommand;
import coterie.cli.command.UsageException;
import coterie.cli.output.StandardOutput;
import coterie.cluster.bucket.BucketProperties;
import coterie.config.FileProblem;
import coterie.config.Setting;
import coterie.config.SettingSources;
import coterie.config.Settings;
import coterie.ring.Ring;
import coterie.server.HostContext;
import coterie.server.RemovalNotice;
import coterie.server.directory.StartException;
import coterie.server.local.LocalCluster;
import coterie.telemetry.Logging;
import java.io.BufferedReader;
import java.io.IOException;
import java.io.InputStreamReader;
import java.io.UncheckedIOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.Comparator;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;

@Command(
        name = "dev",
        description = {
            "Runs a whole cluster in one process, for development.",
            "The nodes n1, n2, … listen on 127.0.0.1 only, and each serves the web console.",
            "If --data holds a cluster, further nodes join it, and omitted members are down.",
            "It reads these commands from standard input: " + DevPrompt.COMMANDS + ".",
            "It also takes the node settings, such as --partitions, except those for identity,"
                    + " addresses and joining. See 'coterie serve --help' or docs/configuration.md."
        },
        footer = "coterie dev --nodes 3 --data cluster",
        mixinStandardHelpOptions = true,
        abbreviateSynopsis = true,
        sortOptions = false)
public final class DevCommand implements Subcommand {

    private static final int MAX_NODES = 64;
    private static final int MAX_PORT = 65_535;

    @Option(
            names = "--nodes",
            paramLabel = "COUNT",
            description = "the number of nodes in each region (default: 3)")
    private int nodes = 3;

    @Option(
            names = "--regions",
            paramLabel = "COUNT",
            description = "the number of regions, 1 to 4: home, east, west, south (default: 1)")
    private int regions = 1;

    @Option(
            names = "--wan-delay",
            paramLabel = "TIME",
            description = "the round-trip time between regions, up to 200ms (default: 80ms)")
    private String wanDelay = "80ms";

    @Option(
            names = "--http-port",
            paramLabel = "PORT",
            description =
                    "the HTTP port of the first node; the other nodes use the following ports; 0"
                            + " picks free ports (default: 8101)")
    private int httpPort = 8101;

    @Option(
            names = "--data",
            paramLabel = "DIR",
            description =
                    "keep the data in this directory (default: a temporary directory that is"
                            + " deleted on exit)")
    private @Nullable Path data;

    @Option(
            names = "--exit-on-eof",
            description =
                    "exit at the end of standard input, so that the cluster does not outlive the"
                            + " program that started it")
    private boolean exitsOnEof;

    @Mixin private final NodeOptions options = new NodeOptions();

    @Override
    public Integer call() throws StartException, InterruptedException, IOException {
        validateSize();
        Duration roundTrip = parseWanDelay();
        SettingSources sources = options.sources();
        if (!sources.has(Setting.DYNAMODB_ECHO_OPTIONS)) {
            sources.flag(Setting.DYNAMODB_ECHO_OPTIONS, "true");
        }
        Settings settings = Settings.from(sources);
        Logging.apply(settings.telemetry());
        Path configuredDirectory = data;
        Path directory = configuredDirectory != null ? configuredDirectory : createTempDirectory();
        if (configuredDirectory == null) {
            System.err.println(
                    "coterie: data is in the temporary directory "
                            + directory
                            + ", which is deleted on exit");
        }
        CompletableFuture<String> corruption = new CompletableFuture<>();
        LocalCluster cluster =
                new LocalCluster(nodes, regions, httpPort, directory, settings, host(corruption));
        NodeRuntime.ShutdownHook shutdown =
                new NodeRuntime.ShutdownHook(() -> {
                    cluster.stop();
                    if (configuredDirectory == null) {
                        deleteRecursively(directory);
                    }
                });
        try {
            cluster.start();
        } catch (StartException e) {
            shutdown.setStatus(ExitStatus.FAILED);
            throw e;
        }
        var _ = corruption.thenAccept(message -> fail(message, shutdown));
        cluster.setRegionDelay(roundTrip);
        Logging.flush();
        System.out.println("ready " + String.join(" ", cluster.urls()));
        if (regions > 1) {
            System.out.println(new DevPrompt(cluster).status());
        }
        System.out.flush();
        if (StandardOutput.isTerminal()) {
            printFirstSteps(cluster.urls());
        }
        Thread prompt = new Thread(() -> readCommands(cluster, shutdown), "prompt");
        prompt.setDaemon(true);
        prompt.start();
        shutdown.await();
        return 0;
    }

    private static HostContext host(CompletableFuture<String> corruption) throws IOException {
        return NodeRuntime.hostContext()
                .with(notice -> {
                    if (notice.kind() == RemovalNotice.Kind.RESTART_FAILED) {
                        corruption.complete(notice.message());
                    }
                });
    }

    private static void fail(String message, NodeRuntime.ShutdownHook shutdown) {
        shutdown.setStatus(ExitStatus.FAILED);
        shutdown.requestAfter(() -> System.err.println("coterie: " + message));
    }

    private void validateSize() {
        if (nodes < 1 || nodes > MAX_NODES) {
            throw new UsageException("--nodes '" + nodes + "' is not from 1 to " + MAX_NODES);
        }
        if (regions < 1 || regions > Ring.MAX_REGIONS) {
            throw new UsageException(
                    "--regions '" + regions + "' is not from 1 to " + Ring.MAX_REGIONS);
        }
        int minNodes = BucketProperties.DEFAULT.n();
        if (regions > 1 && (nodes < minNodes || nodes * regions > MAX_NODES)) {
            throw new UsageException(
                    "--nodes '%s' is not from %s to %s, as %s regions need"
                            .formatted(nodes, minNodes, MAX_NODES / regions, regions));
        }
        if (httpPort < 0 || httpPort + nodes * regions - 1 > MAX_PORT) {
            throw new UsageException(
                    "--http-port '"
                            + httpPort
                            + "' does not leave a port for each node; the highest port is "
                            + MAX_PORT);
        }
    }

    private Duration parseWanDelay() {
        try {
            return DevPrompt.parseDelay(wanDelay);
        } catch (IllegalArgumentException e) {
            throw new UsageException("--wan-delay " + e.getMessage());
        }
    }

    private static void printFirstSteps(List<String> urls) {
        System.err.printf(
                """

                Console: %1$s/
                In another shell, write a value and read it:
                    curl -X PUT -H 'Content-Type: text/plain' -d hello %1$s/v1/kv/greetings/first
                    curl %2$s/v1/kv/greetings/first
                Commands to type here: %3$s (for example: kill n1)

                """,
                urls.getFirst(), urls.getLast(), DevPrompt.COMMANDS);
    }

    private Path createTempDirectory() {
        try {
            return Files.createTempDirectory("coterie-dev-");
        } catch (IOException e) {
            throw new UsageException(
                    "cannot create a temporary directory ("
                            + FileProblem.reason(e)
                            + "): choose a directory with --data",
                    e);
        }
    }

    /**
     * Returns at the end of standard input, which may be closed from the start. The cluster keeps
     * running, except with {@code --exit-on-eof}.
     */
    private void readCommands(LocalCluster cluster, NodeRuntime.ShutdownHook shutdown) {
        try (BufferedReader in =
                new BufferedReader(new InputStreamReader(System.in, StandardCharsets.UTF_8))) {
            for (String line = in.readLine(); line != null; line = in.readLine()) {
                if (line.strip().equals("quit")) {
                    shutdown.request();
                    return;
                }
                if (!line.isBlank()) {
                    System.out.println(new DevPrompt(cluster).run(line.strip()));
                    System.out.flush();
                }
            }
        } catch (IOException e) {
            System.err.println("coterie: standard input cannot be read: " + e.getMessage());
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
        } finally {
            if (exitsOnEof) {
                shutdown.request();
            }
        }
    }

    private static void deleteRecursively(Path directory) {
        try (Stream<Path> files = Files.walk(directory)) {
            files.sorted(Comparator.reverseOrder())
                    .forEach(file -> {
                        if (!file.toFile().delete()) {
                            file.toFile().deleteOnExit();
                        }
                    });
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }
}
