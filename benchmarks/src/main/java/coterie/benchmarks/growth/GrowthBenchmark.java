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
 * Measures request costs along one {@link GrowthDimension} after another. It loads all points of an
 * axis and then measures them in interleaved runs, so that background load affects them equally.
 * All nodes of an axis run throughout its measurement; those that receive no requests are almost
 * idle.
 */
final class GrowthBenchmark {
    /** Nodes that have just been started compile what they do, which takes half of their time. */
    private static final int FIRST_WARMUP_FACTOR = 20;

    private final Extent extent;
    private final List<String> launcher;
    private final ProgressPrinter progress;

    /**
     * The number, concurrency and duration of the runs.
     *
     * @param runs for each point and request type
     * @param clients for each three nodes, each with one request in flight
     * @param warmup before each run
     * @param measured how long each run is measured
     */
    record Extent(int runs, int clients, Duration warmup, Duration measured) {}

    /**
     * One request type, measured at one point.
     *
     * @param point the cluster and its contents
     * @param request the request type
     */
    record Case(GrowthPoint point, GrowthRequest request) {}

    GrowthBenchmark(Extent extent, List<String> launcher, ProgressPrinter progress) {
        this.extent = extent;
        this.launcher = launcher;
        this.progress = progress;
    }

    /** Measures all points of an axis; they come in the order given. */
    Map<Case, Runs<RunResult>> measure(GrowthDimension axis, List<Integer> values)
            throws IOException, InterruptedException {
        List<GrowthPoint> points = values.stream().map(axis::at).toList();
        List<LoadedCluster> standing = new ArrayList<>();
        Map<GrowthPoint, LoadedCluster> nodesOf = new LinkedHashMap<>();
        try {
            for (List<GrowthPoint> together : axis.apart() ? each(points) : List.of(points)) {
                LoadedCluster nodes = new LoadedCluster(together.getFirst().nodes(), launcher);
                standing.add(nodes);
                nodes.load(together, progress);
                together.forEach(point -> nodesOf.put(point, nodes));
            }
            return measure(axis, nodesOf);
        } finally {
            standing.forEach(LoadedCluster::close);
        }
    }

    private static List<List<GrowthPoint>> each(List<GrowthPoint> points) {
        return points.stream().map(List::of).toList();
    }

    private Map<Case, Runs<RunResult>> measure(
            GrowthDimension axis, Map<GrowthPoint, LoadedCluster> nodesOf)
            throws InterruptedException {
        Map<Case, Runs<RunResult>> runs = new LinkedHashMap<>();
        for (int run = 1; run <= extent.runs(); run++) {
            progress.line(format("%s: run %d of %d", axis.label(), run, extent.runs()));
            Duration warmup =
                    run == 1 ? extent.warmup().multipliedBy(FIRST_WARMUP_FACTOR) : extent.warmup();
            for (Map.Entry<GrowthPoint, LoadedCluster> entry : nodesOf.entrySet()) {
                GrowthPoint point = entry.getKey();
                for (GrowthRequest request : GrowthRequest.values()) {
                    RunResult result =
                            entry.getValue()
                                    .measure(
                                            point,
                                            request,
                                            clients(point),
                                            warmup,
                                            extent.measured());
                    runs.computeIfAbsent(new Case(point, request), _ -> new Runs<>()).add(result);
                }
            }
        }
        return runs;
    }

    /** As many for each node, so that as much of a node's work is done together. */
    private int clients(GrowthPoint point) {
        return Math.ceilDiv(
                extent.clients() * point.nodes().count(), GrowthPoint.Nodes.THREE.count());
    }
}
