package coterie.benchmarks.endtoend;

import coterie.benchmarks.load.Mix;
import coterie.benchmarks.load.ProcessCluster;
import coterie.benchmarks.load.Variant;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;

/**
 * Measures writes without reads in buckets with different properties. Each client sends its own
 * last context, so a popular key has up to one sibling for each client.
 */
final class WriteCostExperiment {

    private final Testbed testbed;

    WriteCostExperiment(Testbed testbed) {
        this.testbed = testbed;
    }

    ExperimentResult measure() throws IOException, InterruptedException {
        try (ProcessCluster cluster = testbed.startNodes()) {
            cluster.setBucketProperties("last-write-wins", "{\"conflict\":\"last-write-wins\"}");
            cluster.setBucketProperties(
                    "feed", "{\"conflict\":\"last-write-wins\",\"changes\":\"1h\"}");
            int keys = testbed.size().keyCountFor(Testbed.VALUE_BYTES);
            List<Testbed.Case> cases = new ArrayList<>();
            for (String bucket : List.of("last-write-wins", "siblings", "feed")) {
                Variant writes = testbed.closedLoop(bucket, Mix.W, 2, 2);
                cases.add(
                        testbed.newCase(
                                        cluster.allNodes(),
                                        bucket,
                                        keys,
                                        Testbed.VALUE_BYTES,
                                        writes,
                                        false)
                                .preload());
            }
            testbed.warmUp(cases);
            return new ExperimentResult(
                    "writes",
                    "Only writes: W=2, 1 KiB",
                    List.of("the bucket with a change feed uses last-write-wins"),
                    testbed.measureInterleaved(cases));
        }
    }
}
