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

    private final Testbed ground;

    WarmUpExperiment(Testbed ground) {
        this.ground = ground;
    }

    ExperimentResult measure() throws IOException, InterruptedException {
        Duration period = ground.scale().heat().multipliedBy(3).dividedBy(4);
        try (ProcessCluster cluster = ground.startNodes()) {
            // Only writes, because loading keys for reads would already warm the nodes up.
            Testbed.Case load =
                    ground.load(
                            cluster.subject(),
                            "warm-up",
                            ground.scale().keys(Testbed.VALUE_BYTES),
                            Testbed.VALUE_BYTES,
                            ground.uniform("writes", Mix.W, 2, 2));
            List<VariantSummary> rows = new ArrayList<>();
            for (String name : PERIODS) {
                rows.add(ground.sustained(load.with(ground.uniform(name, Mix.W, 2, 2)), period));
            }
            return new ExperimentResult(
                    "warmup",
                    "After a start: only writes, W=2, 1 KiB, uniform",
                    List.of("each period lasts " + period.toSeconds() + " s"),
                    rows);
        }
    }
}
