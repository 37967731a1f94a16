package coterie.benchmarks.endtoend;

import static coterie.benchmarks.harness.Formats.format;

import coterie.benchmarks.load.Mix;
import coterie.benchmarks.load.ProcessCluster;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;

/** Measures the cost of a request by value size and request mix. */
final class ValueSizeExperiment {
    private static final int[] VALUE_SIZES = {100, 1 << 10, 16 << 10, 256 << 10};

    private final Testbed testbed;

    ValueSizeExperiment(Testbed testbed) {
        this.testbed = testbed;
    }

    ExperimentResult measure() throws IOException, InterruptedException {
        try (ProcessCluster cluster = testbed.startNodes()) {
            List<Testbed.Case> cases = new ArrayList<>();
            for (int bytes : VALUE_SIZES) {
                cases.addAll(cases(cluster, bytes));
            }
            for (Testbed.Case loadCase : cases) {
                if (loadCase.name().startsWith(formatSize(Testbed.VALUE_BYTES) + ", A")) {
                    testbed.warmUp(loadCase);
                }
            }
            String note =
                    format(
                            "each value size uses at most %,d keys and %d MiB of values",
                            testbed.size().maxKeys(), testbed.size().maxBytes() >> 20);
            return new ExperimentResult(
                    "sizes",
                    "Values of 100 B to 256 KiB",
                    List.of(note),
                    testbed.measureInterleaved(cases));
        }
    }

    private List<Testbed.Case> cases(ProcessCluster cluster, int bytes)
            throws IOException, InterruptedException {
        String size = formatSize(bytes);
        testbed.progress().println("values of " + size);
        Testbed.Case mixed =
                testbed.newCase(
                                cluster.allNodes(),
                                "size-" + bytes,
                                testbed.size().keyCountFor(bytes),
                                bytes,
                                testbed.closedLoop(size + ", A, R=2, W=2", Mix.A, 2, 2))
                        .preload();
        return List.of(
                mixed,
                mixed.with(testbed.closedLoop(size + ", B, R=2, W=2", Mix.B, 2, 2)),
                mixed.with(testbed.closedLoop(size + ", C, R=2", Mix.C, 2, 2)),
                mixed.with(testbed.closedLoop(size + ", C, R=1", Mix.C, 1, 2)),
                // Uniform keys, because without reads the popular keys would accumulate siblings.
                mixed.with(testbed.uniformClosedLoop(size + ", W, W=2, uniform", Mix.W, 2, 2)));
    }

    static String formatSize(int bytes) {
        return bytes < 1 << 10 ? bytes + " B" : format("%d KiB", bytes >> 10);
    }
}
