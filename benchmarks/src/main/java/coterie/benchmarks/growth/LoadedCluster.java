package coterie.benchmarks.growth;

import static coterie.benchmarks.harness.Formats.format;

import coterie.benchmarks.harness.Ports;
import coterie.benchmarks.harness.Progress;
import coterie.benchmarks.load.Generator;
import coterie.benchmarks.load.Loading;
import coterie.benchmarks.load.LoadingOrder;
import coterie.benchmarks.load.ProcessCluster;
import coterie.benchmarks.load.Quorums;
import coterie.benchmarks.load.RunResult;
import coterie.benchmarks.load.Subject;
import coterie.benchmarks.load.Workload;
import java.io.IOException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.SplittableRandom;
import java.util.function.Supplier;

/**
 * A cluster that is preloaded with the data of some {@link Point}s. Many clients load it while it
 * syncs only periodically. It is then restarted with the default durability, to be measured.
 */
final class LoadedCluster implements AutoCloseable {
    /** Progress is shown every five seconds. */
    private static final int POLLS_PER_MESSAGE = 50;

    private static final Duration TIMEOUT = Duration.ofMinutes(3);
    private static final int MAX_CONNECTIONS = 4_500;
    private static final int FEW_CLIENTS = 64;
    private static final int KEYS_PER_CLIENT = 100;
    private static final double NANOS_PER_SECOND = 1e9;
    private static final List<String> LOADING_SETTINGS =
            List.of("--storage.durability=async", "--storage.sync-interval=2s");

    /** A quicker collector, whose pauses nobody minds, and no assertions: a third less work. */
    private static final List<String> LOADING_FLAGS =
            List.of("-XX:-UseZGC", "-XX:+UseParallelGC", "-Xmx1g", "-da:coterie...");

    private final Point.Nodes nodes;
    private final int httpPort;
    private final ProcessCluster cluster;
    private final Map<Point, Keyspace> keyspaces = new HashMap<>();
    private final Map<Point, Subject> subjects = new HashMap<>();
    private final SplittableRandom random = new SplittableRandom(1);

    /**
     * Nodes that have not been started.
     *
     * @param launcher runs Coterie's commands
     */
    LoadedCluster(Point.Nodes nodes, List<String> launcher) throws IOException {
        this.nodes = nodes;
        this.httpPort = Ports.free(nodes.count()).getFirst();
        this.cluster = new ProcessCluster(launcher);
    }

    /**
     * Starts them, loads the points, starts them again, and has them read most pages once, so that
     * it is memory that is measured and not the disk.
     *
     * @throws IOException if the nodes do not start, or a key cannot be loaded
     */
    void load(List<Point> points, Progress progress) throws IOException, InterruptedException {
        start(LOADING_SETTINGS, LOADING_FLAGS);
        for (Point point : points) {
            load(point, progress);
        }
        if (!cluster.stop(TIMEOUT)) {
            throw new IOException("the cluster did not stop as it should");
        }
        start(List.of(), List.of());
        for (Point point : points) {
            Subject subject = subject(point);
            walk(point, subject);
            subjects.put(point, subject);
        }
    }

    private void load(Point point, Progress progress) throws IOException, InterruptedException {
        Point.Contents contents = point.contents();
        Keyspace keyspace = new Keyspace(contents);
        Loading loading = keyspace.loading(order(point));
        Subject subject = subject(point);
        Generator.Requests writes =
                new Generator.Requests(
                        point.bucket(),
                        Quorums.DEFAULTS.with(Quorums.Setting.w, "all"),
                        contents.valueBytes(),
                        loadingClients(contents.keys()));
        long start = System.nanoTime();
        Supplier<String> status =
                () ->
                        format(
                                "loaded %,d of %,d keys of %s",
                                loading.loaded(), contents.keys(), point.bucket());
        new Generator(subject, 1)
                .exhaust(writes, _ -> loading.share(), progress.every(POLLS_PER_MESSAGE, status));
        if (loading.givenUp() > 0) {
            throw new IOException(
                    format(
                            "%,d keys of %s could not be loaded",
                            loading.givenUp(), point.bucket()));
        }
        double seconds = (System.nanoTime() - start) / NANOS_PER_SECOND;
        progress.line(
                format(
                        "loaded %,d keys of %s in %.1f s",
                        loading.loaded(), point.bucket(), seconds));
        keyspaces.put(point, keyspace);
    }

    /** All replicas of a key read it. */
    private void walk(Point point, Subject subject) throws InterruptedException {
        Workload walk = Objects.requireNonNull(keyspaces.get(point)).walk(order(point));
        Generator.Requests reads =
                new Generator.Requests(
                        point.bucket(),
                        Quorums.DEFAULTS.with(Quorums.Setting.r, "all"),
                        point.contents().valueBytes(),
                        FEW_CLIENTS);
        new Generator(subject, 1).exhaust(reads, _ -> walk, () -> {});
    }

    private LoadingOrder order(Point point) {
        return new LoadingOrder(point.bucket(), point.contents().keys(), nodes.partitions());
    }

    /** Many where there are many keys: then many writes share a commit. */
    private int loadingClients(int keys) {
        return Math.clamp(keys / KEYS_PER_CLIENT, FEW_CLIENTS, MAX_CONNECTIONS / nodes.count());
    }

    private Subject subject(Point point) throws IOException, InterruptedException {
        return cluster.holders(point.bucket(), point.contents().keys());
    }

    /** Measures one kind of request at a point that was loaded. */
    RunResult measure(Point point, Request request, int clients, Duration warmup, Duration measured)
            throws InterruptedException {
        Keyspace keyspace = Objects.requireNonNull(keyspaces.get(point));
        Generator generator =
                new Generator(Objects.requireNonNull(subjects.get(point)), random.nextLong());
        return generator.measure(
                new Generator.Requests(
                        point.bucket(), request.quorums(), point.contents().valueBytes(), clients),
                client ->
                        switch (request.kind()) {
                            case READ -> keyspace.reads(random.split());
                            case WRITE -> keyspace.writes(client, clients, random.split());
                        },
                warmup,
                measured);
    }

    private void start(List<String> durability, List<String> flags) throws IOException {
        List<String> settings = new ArrayList<>(durability);
        settings.add("--partitions=" + nodes.partitions());
        cluster.startDev(nodes.count(), httpPort, settings, flags);
    }

    @Override
    public void close() {
        cluster.close();
    }
}
