package coterie.benchmarks.endtoend;

import static coterie.benchmarks.harness.Formats.format;

import coterie.benchmarks.load.Mix;
import coterie.benchmarks.load.ProcessCluster;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;

/** Measures the cost of a request by value size and request mix. */
final class ValueSizeExperiment {
    private static final int[] VALUE_BYTES = {100, 1 << 10, 16 << 10, 256 << 10};

    private final Testbed ground;

    ValueSizeExperiment(Testbed ground) {
        this.ground = ground;
    }

    ExperimentResult measure() throws IOException, InterruptedException {
        try (ProcessCluster cluster = ground.startNodes()) {
            List<Testbed.Case> cases = new ArrayList<>();
            for (int bytes : VALUE_BYTES) {
                cases.addAll(cases(cluster, bytes));
            }
            for (Testbed.Case one : cases) {
                if (one.name().startsWith(size(Testbed.VALUE_BYTES) + ", A")) {
                    ground.heat(one);
                }
            }
            String keys =
                    format(
                            "keys: at most %,d for each length, and %d MiB of values",
                            ground.scale().maxKeys(), ground.scale().bytes() >> 20);
            return new ExperimentResult(
                    "sizes", "Values of 100 B to 256 KiB", List.of(keys), ground.rows(cases));
        }
    }

    private List<Testbed.Case> cases(ProcessCluster cluster, int bytes)
            throws IOException, InterruptedException {
        String size = size(bytes);
        ground.progress().line("values of " + size);
        Testbed.Case mixed =
                ground.load(
                                cluster.subject(),
                                "size-" + bytes,
                                ground.scale().keys(bytes),
                                bytes,
                                ground.closed(size + ", A, R=2, W=2", Mix.A, 2, 2))
                        .loaded();
        return List.of(
                mixed,
                mixed.with(ground.closed(size + ", B, R=2, W=2", Mix.B, 2, 2)),
                mixed.with(ground.closed(size + ", C, R=2", Mix.C, 2, 2)),
                mixed.with(ground.closed(size + ", C, R=1", Mix.C, 1, 2)),
                // Nobody reads: popular keys would gather siblings that no write covers.
                mixed.with(ground.uniform(size + ", W, W=2, uniform", Mix.W, 2, 2)));
    }

    static String size(int bytes) {
        return bytes < 1 << 10 ? bytes + " B" : format("%d KiB", bytes >> 10);
    }
}
