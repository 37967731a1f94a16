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

/** Measures increments against plain writes, one busy counter, and updates of sets by size. */
final class MapExperiment {

    private static final String INCREMENT = "{\"increment\":{\"n\":1}}";
    private static final int VALUE_BYTES = INCREMENT.length();
    private static final int COUNTERS = 10_000;
    private static final int SETS = 64;

    private final Testbed ground;

    MapExperiment(Testbed ground) {
        this.ground = ground;
    }

    ExperimentResult measure() throws IOException, InterruptedException {
        try (ProcessCluster cluster = ground.startNodes()) {
            cluster.setBucket("plain", "{\"conflict\":\"last-write-wins\"}");
            SystemUnderTest nodes = cluster.subject();
            int keys = Math.min(COUNTERS, ground.scale().keys(Testbed.VALUE_BYTES));
            Testbed.Case plain = load(nodes, "plain", "plain writes", keys, VALUE_BYTES);
            Testbed.Case counters =
                    load(updating(nodes, INCREMENT), "counters", "increments", keys, VALUE_BYTES);
            List<Testbed.Case> cases =
                    new ArrayList<>(
                            List.of(
                                    plain,
                                    counters,
                                    counters.closed(
                                            "increments of one counter",
                                            KeyDistribution.Name.single,
                                            Testbed.CLIENTS)));
            for (int size : List.of(10, 1_000, 10_000)) {
                String all = addition(size);
                cases.add(
                        load(
                                        updating(nodes, all),
                                        "sets" + size,
                                        "adds to a set of " + size,
                                        SETS,
                                        all.length())
                                .at(updating(nodes, addition(1))));
            }
            ground.heat(cases);
            return new ExperimentResult(
                    "maps",
                    "Updates of maps: W=2, uniform",
                    List.of(
                            "plain writes use last-write-wins, and have as many bytes as an increment"),
                    ground.rows(cases));
        }
    }

    private Testbed.Case load(
            SystemUnderTest nodes, String bucket, String name, int keys, int bytes)
            throws IOException, InterruptedException {
        return ground.load(nodes, bucket, keys, bytes, ground.uniform(name, Mix.W, 2, 2)).loaded();
    }

    private static SystemUnderTest updating(SystemUnderTest nodes, String json) {
        return new SystemUnderTest(
                nodes.endpoints(), nodes.routing(), nodes.processes(), WireProtocol.updating(json));
    }

    private static String addition(int elements) {
        return IntStream.range(0, elements)
                .mapToObj(i -> "\"" + i + "\"")
                .collect(Collectors.joining(",", "{\"add\":{\"s\":[", "]}}"));
    }
}
