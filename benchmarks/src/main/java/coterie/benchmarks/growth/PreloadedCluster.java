package coterie.benchmarks.growth;

import static coterie.benchmarks.harness.Formats.format;

import coterie.benchmarks.harness.Ports;
import coterie.benchmarks.harness.ProgressPrinter;
import coterie.benchmarks.load.ConsistencySettings;
import coterie.benchmarks.load.LoadGenerator;
import coterie.benchmarks.load.PreloadOrder;
import coterie.benchmarks.load.PreloadWorkload;
import coterie.benchmarks.load.ProcessCluster;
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
final class PreloadedCluster implements AutoCloseable {
    /** Progress is shown every five seconds. */
    private static final int POLLS_PER_PROGRESS_LINE = 50;

    private static final Duration TIMEOUT = Duration.ofMinutes(3);
    private static final int MAX_CONNECTIONS = 4_500;
    private static final int MIN_CLIENTS = 64;
    private static final int KEYS_PER_CLIENT = 100;
    private static final double NANOS_PER_SECOND = 1e9;
    private static final List<String> LOADING_SETTINGS =
            List.of("--storage.durability=async", "--storage.sync-interval=2s");

    /**
     * A throughput collector and disabled assertions save a third of the CPU time. Pauses do not
     * matter during loading.
     */
    private static final List<String> LOADING_FLAGS =
            List.of("-XX:-UseZGC", "-XX:+UseParallelGC", "-Xmx1g", "-da:coterie...");

    private final GrowthPoint.ClusterSize nodes;
    private final int httpPort;
    private final ProcessCluster cluster;
    private final Map<GrowthPoint, GrowthKeyspace> keyspaces = new HashMap<>();
    private final Map<GrowthPoint, SystemUnderTest> serversByPoint = new HashMap<>();
    private final SplittableRandom random = new SplittableRandom(1);

    /**
     * Creates the cluster without starting its nodes.
     *
     * @param launcher the command that runs Coterie
     */
    PreloadedCluster(GrowthPoint.ClusterSize nodes, List<String> launcher) throws IOException {
        this.nodes = nodes;
        this.httpPort = Ports.findFree(nodes.count()).getFirst();
        this.cluster = new ProcessCluster(launcher);
    }

    /**
     * Starts the nodes, loads the points' data, restarts the nodes, and warms the page cache, so
     * that disk reads do not affect the measurement.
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
            throw new IOException("the cluster did not shut down cleanly");
        }
        start(List.of(), List.of());
        for (GrowthPoint point : points) {
            SystemUnderTest servers = serversFor(point);
            warmPageCache(point, servers);
            serversByPoint.put(point, servers);
        }
    }

    private void load(GrowthPoint point, ProgressPrinter progress)
            throws IOException, InterruptedException {
        GrowthPoint.BucketContents contents = point.contents();
        GrowthKeyspace keyspace = new GrowthKeyspace(contents);
        PreloadWorkload preload = keyspace.preloadWorkload(order(point));
        SystemUnderTest servers = serversFor(point);
        LoadGenerator.RequestSettings writes =
                new LoadGenerator.RequestSettings(
                        point.bucket(),
                        ConsistencySettings.DEFAULTS.with(ConsistencySettings.Setting.w, "all"),
                        contents.valueBytes(),
                        loadingClients(contents.keys()));
        long start = System.nanoTime();
        Supplier<String> status =
                () ->
                        format(
                                "loaded %,d of %,d keys of %s",
                                preload.loadedKeys(), contents.keys(), point.bucket());
        new LoadGenerator(servers, 1)
                .runToCompletion(
                        writes,
                        _ -> preload.forClient(),
                        progress.printEveryNthCall(POLLS_PER_PROGRESS_LINE, status));
        if (preload.failedKeys() > 0) {
            throw new IOException(
                    format(
                            "%,d keys of %s could not be loaded",
                            preload.failedKeys(), point.bucket()));
        }
        double seconds = (System.nanoTime() - start) / NANOS_PER_SECOND;
        progress.println(
                format(
                        "loaded %,d keys of %s in %.1f s",
                        preload.loadedKeys(), point.bucket(), seconds));
        keyspaces.put(point, keyspace);
    }

    /** Reads with R = all, so that every replica caches its pages. */
    private void warmPageCache(GrowthPoint point, SystemUnderTest servers)
            throws InterruptedException {
        Workload scan = Objects.requireNonNull(keyspaces.get(point)).cacheWarmingScan(order(point));
        LoadGenerator.RequestSettings reads =
                new LoadGenerator.RequestSettings(
                        point.bucket(),
                        ConsistencySettings.DEFAULTS.with(ConsistencySettings.Setting.r, "all"),
                        point.contents().valueBytes(),
                        MIN_CLIENTS);
        new LoadGenerator(servers, 1).runToCompletion(reads, _ -> scan, () -> {});
    }

    private PreloadOrder order(GrowthPoint point) {
        return new PreloadOrder(point.bucket(), point.contents().keys(), nodes.partitions());
    }

    /** Uses more clients for more keys, so that more writes share each commit. */
    private int loadingClients(int keys) {
        return Math.clamp(keys / KEYS_PER_CLIENT, MIN_CLIENTS, MAX_CONNECTIONS / nodes.count());
    }

    private SystemUnderTest serversFor(GrowthPoint point) throws IOException, InterruptedException {
        return cluster.routedToReplicas(point.bucket(), point.contents().keys());
    }

    /** Measures one kind of request at a point that was loaded. */
    RunResult measure(
            GrowthPoint point,
            GrowthRequest request,
            int clients,
            Duration warmup,
            Duration duration)
            throws InterruptedException {
        GrowthKeyspace keyspace = Objects.requireNonNull(keyspaces.get(point));
        LoadGenerator generator =
                new LoadGenerator(
                        Objects.requireNonNull(serversByPoint.get(point)), random.nextLong());
        return generator.measure(
                new LoadGenerator.RequestSettings(
                        point.bucket(), request.quorums(), point.contents().valueBytes(), clients),
                client ->
                        switch (request.kind()) {
                            case READ -> keyspace.readWorkload(random.split());
                            case WRITE -> keyspace.writeWorkload(client, clients, random.split());
                        },
                warmup,
                duration);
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
