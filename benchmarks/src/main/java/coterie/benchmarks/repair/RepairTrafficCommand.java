package coterie.benchmarks.repair;

import coterie.benchmarks.harness.BenchmarkCommand;
import coterie.benchmarks.harness.ResultTable;
import java.io.PrintWriter;
import java.util.List;
import picocli.CommandLine.Command;
import picocli.CommandLine.Option;

/**
 * The {@code ./coterie bench exchange} command, which counts the network traffic of anti-entropy
 * repair.
 */
@Command(
        name = "exchange",
        mixinStandardHelpOptions = true,
        sortOptions = false,
        description = {
            "Counts the messages and bytes that a round of anti-entropy takes between two replicas,"
                    + " in memory and in virtual time, over all of "
                    + TwoReplicas.PARTITIONS
                    + " partitions.",
            "The same options always give the same counts. A million keys of 100 bytes need 3 GiB"
                    + " of heap: COTERIE_JAVA_OPTS=-Xmx3g."
        },
        footer = "coterie bench exchange --keys 100000 --differing 10")
public final class RepairTrafficCommand extends BenchmarkCommand {

    @Option(
            names = "--keys",
            split = ",",
            paramLabel = "COUNT",
            defaultValue = "100000,1000000",
            description = "The number of keys in each replica. Default: ${DEFAULT-VALUE}.")
    private List<Integer> keys = List.of();

    @Option(
            names = "--differing",
            split = ",",
            paramLabel = "COUNT",
            defaultValue = "0,10,1000",
            description = "The number of keys that differ. Default: ${DEFAULT-VALUE}.")
    private List<Integer> differing = List.of();

    @Option(
            names = "--value-bytes",
            paramLabel = "BYTES",
            defaultValue = "100",
            description = "Length of each value. Default: ${DEFAULT-VALUE}.")
    private int valueBytes;

    /** Called by picocli. */
    public RepairTrafficCommand() {}

    @Override
    protected int run() {
        int minKeys = keys.stream().mapToInt(Integer::intValue).min().orElse(0);
        if (valueBytes < 0
                || minKeys < 1
                || differing.stream().anyMatch(count -> count < 0 || count > minKeys)) {
            throw new IllegalArgumentException(
                    "--keys must be at least 1, --value-bytes at least 0, --differing 0 to --keys");
        }
        print(out());
        return 0;
    }

    /** A repair round, and the baseline round between identical replicas. */
    private record Row(RepairRoundCost cost, RepairRoundCost baseline) {}

    private void print(PrintWriter out) {
        ResultTable<Row> table =
                new ResultTable<Row>()
                        .column("keys", 9, "%,d", row -> row.cost().keys())
                        .column("differing", 9, "%,d", row -> row.cost().differingKeys())
                        .column("repaired", 9, "%,d", row -> row.cost().repairedKeys())
                        .column("messages", 9, "%,d", row -> row.cost().messages())
                        .column("bytes", 11, "%,d", row -> row.cost().bytes())
                        .column("trees", 10, "%,d", row -> row.cost().treeBytes())
                        .column("versions", 10, "%,d", row -> row.cost().versionBytes())
                        .column("objects", 10, "%,d", row -> row.cost().objectBytes())
                        .column("records", 11, "%,d", row -> row.cost().differingBytes())
                        .column(
                                "per key",
                                9,
                                "%,.0f",
                                row -> row.cost().bytesPerDifference(row.baseline()));
        table.printText(List.of(), out);
        for (int count : keys) {
            TwoReplicas replicas = new TwoReplicas(valueBytes);
            replicas.fill(count);
            RepairRoundCost baseline = replicas.measureRepairRound(0);
            for (int differingKeys : differing) {
                table.printTextRow(
                        new Row(
                                differingKeys == 0
                                        ? baseline
                                        : replicas.measureRepairRound(differingKeys),
                                baseline),
                        out);
            }
        }
    }
}
