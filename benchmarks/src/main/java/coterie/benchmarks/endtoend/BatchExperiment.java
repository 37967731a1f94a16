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

    private final Testbed ground;

    BatchExperiment(Testbed ground) {
        this.ground = ground;
    }

    /** The same keys and mix in batches, each of which counts as one request. */
    static Testbed.Case batched(Testbed ground, Testbed.Case single, String bucket) {
        SystemUnderTest nodes = single.trial().subject();
        return ground.load(
                new SystemUnderTest(
                        nodes.endpoints(),
                        nodes.routing(),
                        nodes.processes(),
                        BatchCodec.protocol(KEYS_PER_BATCH, Testbed.VALUE_BYTES)),
                bucket,
                ground.scale().keys(Testbed.VALUE_BYTES) / KEYS_PER_BATCH,
                BatchCodec.requestBytes(KEYS_PER_BATCH, Testbed.VALUE_BYTES),
                single.trial().variant());
    }

    ExperimentResult measure() throws IOException, InterruptedException {
        try (ProcessCluster cluster = ground.startNodes()) {
            cluster.setBucket(BUCKET, "{\"conflict\":\"last-write-wins\"}");
            SystemUnderTest nodes = cluster.subject();
            int keys = ground.scale().keys(Testbed.VALUE_BYTES);
            Testbed.Case single =
                    ground.load(
                                    nodes,
                                    BUCKET,
                                    keys,
                                    Testbed.VALUE_BYTES,
                                    ground.uniform("single writes", Mix.W, 2, 2))
                            .loaded();
            Testbed.Case batches = batched(ground, single, BUCKET);
            List<Testbed.Case> cases =
                    List.of(
                            single,
                            batches.closed("batches of writes", KeyDistribution.Name.uniform, 1),
                            single.with(ground.uniform("single reads", Mix.C, 2, 2)),
                            batches.with(ground.uniform("reads", Mix.C, 2, 2))
                                    .closed("batches of reads", KeyDistribution.Name.uniform, 1));
            ground.heat(cases);
            return new ExperimentResult(
                    "batches",
                    "Single requests and batches: 1 KiB, uniform",
                    List.of("a batch counts as one request, and has " + KEYS_PER_BATCH + " keys"),
                    ground.rows(cases));
        }
    }
}
