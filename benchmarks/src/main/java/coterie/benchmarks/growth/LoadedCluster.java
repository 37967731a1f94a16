package coterie.benchmarks.growth;

import static coterie.benchmarks.harness.Formats.format;

import coterie.benchmarks.harness.Ports;
import coterie.benchmarks.harness.ProgressPrinter;
import coterie.benchmarks.load.LoadGenerator;
import coterie.benchmarks.load.PreloadOrder;
import coterie.benchmarks.load.PreloadWorkload;
import coterie.benchmarks.load.ProcessCluster;
import coterie.benchmarks.load.Quorums;
import coterie.benchmarks.load.RunResult;
import coterie.benchmarks.load.SystemUnderTest;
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
 * A cluster that is preloaded with the data of some {@link GrowthPoint}s. Many clients load it
 * while it syncs only periodically. It is then restarted with the default durability, to be
 * measured.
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

    private final GrowthPoint.Nodes nodes;
    private final int httpPort;
    private final ProcessCluster cluster;
    private final Map<GrowthPoint, GrowthKeyspace> keyspaces = new HashMap<>();
    private final Map<GrowthPoint, SystemUnderTest> subjects = new HashMap<>();
    private final SplittableRandom random = new SplittableRandom(1);

    /**
     * Nodes that have not been started.
     *
     * @param launcher runs Coterie's commands
     */
    LoadedCluster(GrowthPoint.Nodes nodes, List<String> launcher) throws IOException {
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
    void load(List<GrowthPoint> points, ProgressPrinter progress)
            throws IOException, InterruptedException {
        start(LOADING_SETTINGS, LOADING_FLAGS);
        for (GrowthPoint point : points) {
            load(point, progress);
        }
        if (!cluster.stop(TIMEOUT)) {
            throw new IOException("the cluster did not stop as it should");
        }
        start(List.of(), List.of());
        for (GrowthPoint point : points) {
            SystemUnderTest subject = subject(point);
            walk(point, subject);
            subjects.put(point, subject);
        }
    }

    private void load(GrowthPoint point, ProgressPrinter progress)
            throws IOException, InterruptedException {
        GrowthPoint.Contents contents = point.contents();
        GrowthKeyspace keyspace = new GrowthKeyspace(contents);
        PreloadWorkload loading = keyspace.loading(order(point));
        SystemUnderTest subject = subject(point);
        LoadGenerator.Requests writes =
                new LoadGenerator.Requests(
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
        new LoadGenerator(subject, 1)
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
    private void walk(GrowthPoint point, SystemUnderTest subject) throws InterruptedException {
        Workload walk = Objects.requireNonNull(keyspaces.get(point)).walk(order(point));
        LoadGenerator.Requests reads =
                new LoadGenerator.Requests(
                        point.bucket(),
                        Quorums.DEFAULTS.with(Quorums.Setting.r, "all"),
                        point.contents().valueBytes(),
                        FEW_CLIENTS);
        new LoadGenerator(subject, 1).exhaust(reads, _ -> walk, () -> {});
    }

    private PreloadOrder order(GrowthPoint point) {
        return new PreloadOrder(point.bucket(), point.contents().keys(), nodes.partitions());
    }

    /** Many where there are many keys: then many writes share a commit. */
    private int loadingClients(int keys) {
        return Math.clamp(keys / KEYS_PER_CLIENT, FEW_CLIENTS, MAX_CONNECTIONS / nodes.count());
    }

    private SystemUnderTest subject(GrowthPoint point) throws IOException, InterruptedException {
        return cluster.holders(point.bucket(), point.contents().keys());
    }

    /** Measures one kind of request at a point that was loaded. */
    RunResult measure(
            GrowthPoint point,
            GrowthRequest request,
            int clients,
            Duration warmup,
            Duration measured)
            throws InterruptedException {
        GrowthKeyspace keyspace = Objects.requireNonNull(keyspaces.get(point));
        LoadGenerator generator =
                new LoadGenerator(Objects.requireNonNull(subjects.get(point)), random.nextLong());
        return generator.measure(
                new LoadGenerator.Requests(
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
