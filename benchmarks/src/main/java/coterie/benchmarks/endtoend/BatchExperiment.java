package coterie.benchmarks.endtoend;

import coterie.benchmarks.load.BatchCodec;
import coterie.benchmarks.load.KeyDistribution;
import coterie.benchmarks.load.Mix;
import coterie.benchmarks.load.ProcessCluster;
import coterie.benchmarks.load.SystemUnderTest;
import java.io.IOException;
import java.util.List;

/** Measures one client that sends batches against many that send single requests. */
final class BatchExperiment {

    static final int KEYS_PER_BATCH = 100;
    private static final String BUCKET = "batches";

    private final Testbed testbed;

    BatchExperiment(Testbed testbed) {
        this.testbed = testbed;
    }

    /**
     * Returns a case that sends the keys and mix of {@code single} in batches. A batch counts as
     * one request.
     */
    static Testbed.Case batched(Testbed testbed, Testbed.Case single, String bucket) {
        SystemUnderTest nodes = single.trial().servers();
        return testbed.newCase(
                new SystemUnderTest(
                        nodes.endpoints(),
                        nodes.routing(),
                        nodes.cpuTime(),
                        BatchCodec.protocol(KEYS_PER_BATCH, Testbed.VALUE_BYTES)),
                bucket,
                testbed.size().keyCountFor(Testbed.VALUE_BYTES) / KEYS_PER_BATCH,
                BatchCodec.maxRequestBytes(KEYS_PER_BATCH, Testbed.VALUE_BYTES),
                single.trial().variant());
    }

    ExperimentResult measure() throws IOException, InterruptedException {
        try (ProcessCluster cluster = testbed.startNodes()) {
            cluster.setBucketProperties(BUCKET, "{\"conflict\":\"last-write-wins\"}");
            SystemUnderTest nodes = cluster.allNodes();
            int keys = testbed.size().keyCountFor(Testbed.VALUE_BYTES);
            Testbed.Case single =
                    testbed.newCase(
                                    nodes,
                                    BUCKET,
                                    keys,
                                    Testbed.VALUE_BYTES,
                                    testbed.uniformClosedLoop("single writes", Mix.W, 2, 2))
                            .preload();
            Testbed.Case batches = batched(testbed, single, BUCKET);
            List<Testbed.Case> cases =
                    List.of(
                            single,
                            batches.closedLoop(
                                    "batches of writes", KeyDistribution.Name.uniform, 1),
                            single.with(testbed.uniformClosedLoop("single reads", Mix.C, 2, 2)),
                            batches.with(testbed.uniformClosedLoop("reads", Mix.C, 2, 2))
                                    .closedLoop(
                                            "batches of reads", KeyDistribution.Name.uniform, 1));
            testbed.warmUp(cases);
            return new ExperimentResult(
                    "batches",
                    "Single requests and batches: 1 KiB, uniform",
                    List.of("a batch counts as one request, and has " + KEYS_PER_BATCH + " keys"),
                    testbed.measureInterleaved(cases));
        }
    }
}
