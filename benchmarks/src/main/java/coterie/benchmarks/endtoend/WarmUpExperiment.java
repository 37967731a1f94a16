package coterie.benchmarks.endtoend;

import coterie.benchmarks.load.Mix;
import coterie.benchmarks.load.ProcessCluster;
import coterie.benchmarks.load.VariantSummary;
import java.io.IOException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;

/** Measures the throughput of nodes that have just started, and of the same nodes once warm. */
final class WarmUpExperiment {

    private static final List<String> PERIODS =
            List.of("first period", "second period", "third period", "fourth period");

    private final Testbed testbed;

    WarmUpExperiment(Testbed testbed) {
        this.testbed = testbed;
    }

    ExperimentResult measure() throws IOException, InterruptedException {
        Duration period = testbed.size().jitWarmup().multipliedBy(3).dividedBy(4);
        try (ProcessCluster cluster = testbed.startNodes()) {
            // Only writes, because loading keys for reads would already warm the nodes up.
            Testbed.Case load =
                    testbed.newCase(
                            cluster.allNodes(),
                            "warm-up",
                            testbed.size().keyCountFor(Testbed.VALUE_BYTES),
                            Testbed.VALUE_BYTES,
                            testbed.uniformClosedLoop("writes", Mix.W, 2, 2));
            List<VariantSummary> rows = new ArrayList<>();
            for (String name : PERIODS) {
                rows.add(
                        testbed.measureSustained(
                                load.with(testbed.uniformClosedLoop(name, Mix.W, 2, 2)), period));
            }
            return new ExperimentResult(
                    "warmup",
                    "After a start: only writes, W=2, 1 KiB, uniform",
                    List.of("each period lasts " + period.toSeconds() + " s"),
                    rows);
        }
    }
}
