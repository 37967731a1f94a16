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
 * The {@code ./coterie bench upkeep} command, which measures the CPU time that Merkle trees add to
 * a write.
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
public final class UpkeepCommand extends BenchmarkCommand {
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
    private int turns;

    /** Made by the command line. */
    public UpkeepCommand() {}

    @Override
    protected int run() throws IOException, InterruptedException {
        if (keys < 1 || valueBytes < 0 || writes < 1 || turns < 2) {
            throw new IllegalArgumentException(
                    "--keys and --writes must be at least 1, --turns at least 2,"
                            + " --value-bytes at least 0");
        }
        try (TempDirectory directory = TempDirectory.create()) {
            print(new Runs<>(measure(directory.path())));
        }
        return 0;
    }

    private List<TreeMaintenanceTrial.Took> measure(Path dir)
            throws IOException, InterruptedException {
        NodeId node = new NodeId("n1");
        ClusterId cluster = ClusterId.of(List.of(node), TwoReplicas.PARTITIONS);
        try (DataDirectory data =
                DataDirectory.open(dir, cluster, node, StorageSettings.defaults(1))) {
            Engine engine = data.openShard(0, TreeMaintenanceTrial.partitioner(), Runnable::run);
            TreeMaintenanceTrial trial =
                    new TreeMaintenanceTrial(engine, "shard-0-", keys, valueBytes);
            List<TreeMaintenanceTrial.Took> took = new ArrayList<>();
            trial.fill();
            for (int turn = 0; turn < turns; turn++) {
                took.add(trial.measure(writes));
            }
            CountDownLatch closed = new CountDownLatch(1);
            engine.close(closed::countDown);
            closed.await();
            return took.subList(turns / 2, turns);
        }
    }

    private record Row(String name, ToDoubleFunction<TreeMaintenanceTrial.Took> figure) {}

    private void print(Runs<TreeMaintenanceTrial.Took> runs) {
        List<Row> rows =
                List.of(
                        new Row("shard's threads, µs", run -> run.writerNanos() / NANOS_PER_MICRO),
                        new Row("upkeep alone, µs", run -> run.upkeepNanos() / NANOS_PER_MICRO),
                        new Row("upkeep adds, %", run -> PERCENT * run.share()));
        new ResultTable<Row>()
                .column("for each write", -22, "%s", Row::name)
                .column("median", 9, "%.2f", row -> runs.upperMedian(row.figure()))
                .column("least", 9, "%.2f", row -> runs.min(row.figure()))
                .column("greatest", 9, "%.2f", row -> runs.max(row.figure()))
                .text(rows, out());
    }
}
