package coterie.benchmarks.endtoend;

import coterie.benchmarks.load.KeyDistribution;
import coterie.benchmarks.load.Mix;
import coterie.benchmarks.load.ProcessCluster;
import coterie.benchmarks.load.SystemUnderTest;
import coterie.benchmarks.load.WireProtocol;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import java.util.stream.Collectors;
import java.util.stream.IntStream;

/**
 * Compares counter increments with plain writes, and measures a single contended counter and
 * additions to sets of different sizes.
 */
final class MapExperiment {

    private static final String INCREMENT = "{\"increment\":{\"n\":1}}";
    private static final int VALUE_BYTES = INCREMENT.length();
    private static final int COUNTERS = 10_000;
    private static final int SETS = 64;

    private final Testbed testbed;

    MapExperiment(Testbed testbed) {
        this.testbed = testbed;
    }

    ExperimentResult measure() throws IOException, InterruptedException {
        try (ProcessCluster cluster = testbed.startNodes()) {
            cluster.setBucketProperties("plain", "{\"conflict\":\"last-write-wins\"}");
            SystemUnderTest nodes = cluster.allNodes();
            int keys = Math.min(COUNTERS, testbed.size().keyCountFor(Testbed.VALUE_BYTES));
            Testbed.Case plain = preloadedCase(nodes, "plain", "plain writes", keys, VALUE_BYTES);
            Testbed.Case counters =
                    preloadedCase(
                            withMapUpdate(nodes, INCREMENT),
                            "counters",
                            "increments",
                            keys,
                            VALUE_BYTES);
            List<Testbed.Case> cases =
                    new ArrayList<>(
                            List.of(
                                    plain,
                                    counters,
                                    counters.closedLoop(
                                            "increments of one counter",
                                            KeyDistribution.Name.single,
                                            Testbed.CLIENTS)));
            for (int size : List.of(10, 1_000, 10_000)) {
                String addAllElements = addElementsJson(size);
                cases.add(
                        preloadedCase(
                                        withMapUpdate(nodes, addAllElements),
                                        "sets" + size,
                                        "adds to a set of " + size,
                                        SETS,
                                        addAllElements.length())
                                .withServers(withMapUpdate(nodes, addElementsJson(1))));
            }
            testbed.warmUp(cases);
            return new ExperimentResult(
                    "maps",
                    "Updates of maps: W=2, uniform",
                    List.of(
                            "plain writes use last-write-wins, and have as many bytes as an increment"),
                    testbed.measureInterleaved(cases));
        }
    }

    private Testbed.Case preloadedCase(
            SystemUnderTest nodes, String bucket, String name, int keys, int bytes)
            throws IOException, InterruptedException {
        return testbed.newCase(
                        nodes, bucket, keys, bytes, testbed.uniformClosedLoop(name, Mix.W, 2, 2))
                .preload();
    }

    private static SystemUnderTest withMapUpdate(SystemUnderTest nodes, String json) {
        return new SystemUnderTest(
                nodes.endpoints(), nodes.routing(), nodes.cpuTime(), WireProtocol.mapUpdates(json));
    }

    private static String addElementsJson(int elements) {
        return IntStream.range(0, elements)
                .mapToObj(i -> "\"" + i + "\"")
                .collect(Collectors.joining(",", "{\"add\":{\"s\":[", "]}}"));
    }
}
