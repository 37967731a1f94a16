package coterie.benchmarks.repair;

import coterie.benchmarks.harness.BenchmarkCommand;
import coterie.benchmarks.harness.ResultTable;
import coterie.benchmarks.harness.Runs;
import coterie.benchmarks.harness.TempDirectory;
import coterie.ring.ClusterId;
import coterie.ring.NodeId;
import coterie.storage.core.Engine;
import coterie.storage.core.StorageSettings;
import coterie.storage.lmdb.DataDirectory;
import java.io.IOException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CountDownLatch;
import java.util.function.ToDoubleFunction;
import picocli.CommandLine.Command;
import picocli.CommandLine.Option;

/**
 * The {@code ./coterie bench upkeep} command, which measures the CPU time that Merkle tree
 * maintenance ("upkeep") adds to a write.
 */
@Command(
        name = "upkeep",
        mixinStandardHelpOptions = true,
        sortOptions = false,
        description = {
            "Measures the CPU time that maintaining Merkle trees adds to a write. It alternates"
                    + " between a whole shard in a temporary directory and only the tree updates of the"
                    + " same writes.",
            "The first half of the runs is warm-up."
        },
        footer = "coterie bench upkeep --keys 5000")
public final class TreeMaintenanceCommand extends BenchmarkCommand {
    private static final double NANOS_PER_MICRO = 1e3;
    private static final double PERCENT = 100;

    @Option(
            names = "--keys",
            paramLabel = "COUNT",
            defaultValue = "20000",
            description = "How many keys the shard holds. Default: ${DEFAULT-VALUE}.")
    private int keys;

    @Option(
            names = "--value-bytes",
            paramLabel = "BYTES",
            defaultValue = "1024",
            description = "Length of each value. Default: ${DEFAULT-VALUE}.")
    private int valueBytes;

    @Option(
            names = "--writes",
            paramLabel = "COUNT",
            defaultValue = "5000",
            description = "Writes in each run. Default: ${DEFAULT-VALUE}.")
    private int writes;

    @Option(
            names = "--turns",
            paramLabel = "COUNT",
            defaultValue = "20",
            description = "The number of runs. Default: ${DEFAULT-VALUE}.")
    private int runCount;

    /** Called by picocli. */
    public TreeMaintenanceCommand() {}

    @Override
    protected int run() throws IOException, InterruptedException {
        if (keys < 1 || valueBytes < 0 || writes < 1 || runCount < 2) {
            throw new IllegalArgumentException(
                    "--keys and --writes must be at least 1, --turns at least 2,"
                            + " --value-bytes at least 0");
        }
        try (TempDirectory directory = TempDirectory.create()) {
            print(new Runs<>(measure(directory.path())));
        }
        return 0;
    }

    private List<TreeMaintenanceTrial.CpuCost> measure(Path dir)
            throws IOException, InterruptedException {
        NodeId node = new NodeId("n1");
        ClusterId cluster = ClusterId.of(List.of(node), TwoReplicas.PARTITIONS);
        try (DataDirectory dataDirectory =
                DataDirectory.open(dir, cluster, node, StorageSettings.defaults(1))) {
            Engine engine =
                    dataDirectory.openShard(0, TreeMaintenanceTrial.partitioner(), Runnable::run);
            TreeMaintenanceTrial trial =
                    new TreeMaintenanceTrial(engine, "shard-0-", keys, valueBytes);
            List<TreeMaintenanceTrial.CpuCost> costs = new ArrayList<>();
            trial.fill();
            for (int run = 0; run < runCount; run++) {
                costs.add(trial.measure(writes));
            }
            CountDownLatch closed = new CountDownLatch(1);
            engine.close(closed::countDown);
            closed.await();
            return costs.subList(runCount / 2, runCount);
        }
    }

    private record Row(String name, ToDoubleFunction<TreeMaintenanceTrial.CpuCost> metric) {}

    private void print(Runs<TreeMaintenanceTrial.CpuCost> runs) {
        List<Row> rows =
                List.of(
                        new Row("shard's threads, µs", run -> run.writerNanos() / NANOS_PER_MICRO),
                        new Row("upkeep alone, µs", run -> run.treeNanos() / NANOS_PER_MICRO),
                        new Row("upkeep adds, %", run -> PERCENT * run.overhead()));
        new ResultTable<Row>()
                .column("for each write", -22, "%s", Row::name)
                .column("median", 9, "%.2f", row -> runs.upperMedian(row.metric()))
                .column("least", 9, "%.2f", row -> runs.min(row.metric()))
                .column("greatest", 9, "%.2f", row -> runs.max(row.metric()))
                .printText(rows, out());
    }
}
