package coterie.benchmarks.growth;

import static coterie.benchmarks.harness.Formats.format;

import coterie.benchmarks.harness.ProgressPrinter;
import coterie.benchmarks.harness.Runs;
import coterie.benchmarks.load.RunResult;
import java.io.IOException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;

/**
 * Measures request costs along one axis ({@link GrowthDimension}) at a time. It loads all points of
 * an axis and then measures them in interleaved runs, so that background load affects them equally.
 * All nodes of an axis run throughout its measurement; those that receive no requests are almost
 * idle.
 */
final class GrowthBenchmark {
    /**
     * The first warm-up is longer, because a new node spends half of its CPU time on JIT
     * compilation.
     */
    private static final int FIRST_WARMUP_FACTOR = 20;

    private final RunSettings settings;
    private final List<String> launcher;
    private final ProgressPrinter progress;

    /**
     * The number, concurrency and duration of the runs.
     *
     * @param runs the number of runs for each point and request type
     * @param clients the number of clients per three nodes; each has one request in flight
     * @param warmup the unmeasured period before each run
     * @param duration the measured period of each run
     */
    record RunSettings(int runs, int clients, Duration warmup, Duration duration) {}

    /**
     * One request type, measured at one point.
     *
     * @param point the cluster and its contents
     * @param request the request type
     */
    record Case(GrowthPoint point, GrowthRequest request) {}

    GrowthBenchmark(RunSettings settings, List<String> launcher, ProgressPrinter progress) {
        this.settings = settings;
        this.launcher = launcher;
        this.progress = progress;
    }

    /** Measures all points of an axis. The results are in the order of the values. */
    Map<Case, Runs<RunResult>> measure(GrowthDimension axis, List<Integer> values)
            throws IOException, InterruptedException {
        List<GrowthPoint> points = values.stream().map(axis::pointAt).toList();
        List<PreloadedCluster> runningClusters = new ArrayList<>();
        Map<GrowthPoint, PreloadedCluster> clusterByPoint = new LinkedHashMap<>();
        try {
            for (List<GrowthPoint> group :
                    axis.needsClusterPerPoint() ? singletonGroups(points) : List.of(points)) {
                PreloadedCluster cluster = new PreloadedCluster(group.getFirst().nodes(), launcher);
                runningClusters.add(cluster);
                cluster.load(group, progress);
                group.forEach(point -> clusterByPoint.put(point, cluster));
            }
            return measure(axis, clusterByPoint);
        } finally {
            runningClusters.forEach(PreloadedCluster::close);
        }
    }

    private static List<List<GrowthPoint>> singletonGroups(List<GrowthPoint> points) {
        return points.stream().map(List::of).toList();
    }

    private Map<Case, Runs<RunResult>> measure(
            GrowthDimension axis, Map<GrowthPoint, PreloadedCluster> clusterByPoint)
            throws InterruptedException {
        Map<Case, Runs<RunResult>> runs = new LinkedHashMap<>();
        for (int run = 1; run <= settings.runs(); run++) {
            progress.println(format("%s: run %d of %d", axis.label(), run, settings.runs()));
            Duration warmup =
                    run == 1
                            ? settings.warmup().multipliedBy(FIRST_WARMUP_FACTOR)
                            : settings.warmup();
            for (Map.Entry<GrowthPoint, PreloadedCluster> entry : clusterByPoint.entrySet()) {
                GrowthPoint point = entry.getKey();
                for (GrowthRequest request : GrowthRequest.values()) {
                    RunResult result =
                            entry.getValue()
                                    .measure(
                                            point,
                                            request,
                                            clients(point),
                                            warmup,
                                            settings.duration());
                    runs.computeIfAbsent(new Case(point, request), _ -> new Runs<>()).add(result);
                }
            }
        }
        return runs;
    }

    /**
     * Scales the clients with the cluster, so that each node batches its work to the same degree.
     */
    private int clients(GrowthPoint point) {
        return Math.ceilDiv(
                settings.clients() * point.nodes().count(),
                GrowthPoint.ClusterSize.THREE_NODES.count());
    }
}
