package coterie.benchmarks.endtoend;

import static coterie.benchmarks.harness.Formats.format;

import coterie.benchmarks.load.ProcessCluster;
import coterie.benchmarks.load.SystemUnderTest;
import coterie.benchmarks.load.VariantSummary;
import coterie.benchmarks.load.workload.Mix;
import coterie.benchmarks.peers.ExternalStore;
import java.io.IOException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;

/**
 * Measures a new cluster of each store from the moment that it is ready. Run it after other loads,
 * so that the load generator's own code is already compiled.
 */
final class FirstMinuteExperiment {

    private static final int INTERVALS = 12;

    private final Testbed testbed;
    private final Duration interval;
    private final List<String> notes = new ArrayList<>();
    private final List<VariantSummary> rows = new ArrayList<>();

    FirstMinuteExperiment(Testbed testbed) {
        this.testbed = testbed;
        this.interval = testbed.size().start().dividedBy(INTERVALS);
    }

    ExperimentResult measure(List<ExternalStore> otherStores)
            throws IOException, InterruptedException {
        try (ProcessCluster cluster = testbed.startNodes()) {
            measure("Coterie", cluster.allNodes());
        }
        for (ExternalStore store : otherStores) {
            try (ProcessCluster cluster = new ProcessCluster()) {
                measure(store.name(), store.start(cluster));
            }
        }
        return new ExperimentResult(
                "start", "A new cluster: loading the keys, then 50% reads", notes, rows);
    }

    private void measure(String store, SystemUnderTest nodes)
            throws IOException, InterruptedException {
        int keys = testbed.size().keys();
        long startNanos = System.nanoTime();
        Testbed.Case load =
                testbed.newCase(
                                nodes,
                                "start",
                                keys,
                                Testbed.VALUE_BYTES,
                                testbed.closedLoop(store, Mix.A, 2, 2))
                        .preload();
        notes.add(format("%s loads %,.0f keys a second", store, keys / secondsSince(startNanos)));
        for (int i = 0; i < INTERVALS; i++) {
            String name = format("%s, from %.0f s", store, secondsSince(startNanos));
            rows.add(
                    testbed.measureSustained(
                            load.with(testbed.closedLoop(name, Mix.A, 2, 2)), interval));
        }
    }

    private static double secondsSince(long startNanos) {
        return (System.nanoTime() - startNanos) / 1e9;
    }
}
