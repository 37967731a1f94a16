package coterie.benchmarks.endtoend;

import coterie.benchmarks.harness.BenchmarkCommand;
import coterie.benchmarks.harness.ProgressPrinter;
import coterie.benchmarks.harness.TableOptions;
import coterie.benchmarks.load.KeyDistribution;
import coterie.benchmarks.load.ProcessCluster;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;

/**
 * The {@code ./coterie bench outside} command, which measures three server processes end to end
 * over HTTP.
 */
@Command(
        name = "outside",
        mixinStandardHelpOptions = true,
        sortOptions = false,
        description = {
            "Measures three 'serve' processes over HTTP: warm-up, the cost of siblings and"
                    + " feeds, the DynamoDB API, value sizes, key counts (also with a page"
                    + " cache smaller than the data), latency against rate, overload, a dead node,"
                    + " and recovery after an absence, a crash or a lost disk."
                    + " It starts and stops the nodes itself.",
            "Percentiles are those of successful requests, and count from when a request was due."
                    + " 'server µs' is the CPU time of all nodes per request, and 'client µs' that of"
                    + " the load generator, which shares the machine."
        },
        footer = "coterie bench outside --short")
public final class OutsideCommand extends BenchmarkCommand {

    /** The experiments that can be selected. */
    enum Part {
        warmup,
        writes,
        maps,
        batches,
        dynamodb,
        sizes,
        keys,
        curve,
        overload,
        dead,
        absence,
        recovery
    }

    @Option(
            names = "--only",
            split = ",",
            paramLabel = "PART",
            description = "${COMPLETION-CANDIDATES}. Default: all.")
    private List<Part> only = List.of();

    @Option(
            names = "--keys",
            split = ",",
            paramLabel = "FEW,MANY",
            description =
                    "The two key counts to compare. Default: 100000,5000000, or 50000,300000 with"
                            + " --short.")
    private List<Integer> keys = List.of();

    @Option(
            names = "--items",
            paramLabel = "N",
            description = "The size of the DynamoDB table. Default: 100000, or 20000 with --short.")
    private @Nullable Integer items;

    @Option(names = "--strong", description = "Compare the key counts with strong keys.")
    private boolean isStrong;

    @Option(
            names = "--single-node",
            description = "Compare the key counts on one node, which needs a third of the memory.")
    private boolean isSingleNode;

    @Option(
            names = "--baseline",
            split = ",",
            paramLabel = "WORD",
            description =
                    "The command that runs another build, with commas between its words. The two builds"
                            + " are compared, and other parts run only if --only names them.")
    private List<String> baseline = List.of();

    @Mixin private final TestbedOptions options = new TestbedOptions();
    @Mixin private final TableOptions tables = new TableOptions();

    /** Made by the command line. */
    public OutsideCommand() {}

    @Override
    protected int run() throws InterruptedException {
        try {
            List<ExperimentResult> sections = measure(new ProgressPrinter(err()));
            OutsideTable table = new OutsideTable(sections);
            tables.write("outside", table::markdown, table::csv, table.charts());
            return 0;
        } catch (IOException e) {
            return fail("the cluster failed: " + e.getMessage());
        }
    }

    private List<ExperimentResult> measure(ProgressPrinter progress)
            throws IOException, InterruptedException {
        Testbed ground = options.ground(scale(), progress);
        List<ExperimentResult> sections = new ArrayList<>();
        if (!baseline.isEmpty()) {
            sections.add(new BaselineExperiment(ground, baseline).measure());
        }
        if (asks(Part.warmup)) {
            sections.add(new WarmUpExperiment(ground).measure());
        }
        if (asks(Part.writes)) {
            sections.add(new WriteCostExperiment(ground).measure());
        }
        if (asks(Part.maps)) {
            sections.add(new MapExperiment(ground).measure());
        }
        if (asks(Part.batches)) {
            sections.add(new BatchExperiment(ground).measure());
        }
        if (asks(Part.dynamodb)) {
            sections.add(new DynamoExperiment(ground, items).measure());
        }
        if (asks(Part.sizes)) {
            sections.add(new ValueSizeExperiment(ground).measure());
        }
        if (asks(Part.keys)) {
            sections.add(
                    new KeyCountExperiment(ground, isSingleNode ? 1 : Testbed.NODES, isStrong)
                            .measure());
        }
        if (asks(Part.curve) || asks(Part.overload) || asks(Part.dead)) {
            sections.addAll(rates(ground));
        }
        if (asks(Part.absence)) {
            sections.add(new RecoveryExperiment(ground).absence());
        }
        if (asks(Part.recovery)) {
            sections.add(new RecoveryExperiment(ground).crashAndRefill());
        }
        return sections;
    }

    /** Those that are about shares of the peak rate. */
    private List<ExperimentResult> rates(Testbed ground) throws IOException, InterruptedException {
        List<ExperimentResult> sections = new ArrayList<>();
        try (ProcessCluster cluster = ground.startNodes()) {
            PeakThroughput.Loaded loaded = PeakThroughput.of(ground, cluster);
            ground.progress().line(loaded.peak().told());
            if (asks(Part.curve)) {
                sections.add(new RateCurveExperiment(ground).measure(loaded));
            }
            if (asks(Part.overload)) {
                for (KeyDistribution.Name name :
                        List.of(KeyDistribution.Name.uniform, KeyDistribution.Name.zipfian)) {
                    sections.add(new OverloadExperiment(ground, name).measure(loaded.load()));
                }
            }
            if (asks(Part.dead)) {
                sections.add(new DeadNodeExperiment(ground).measure(cluster, loaded));
            }
        }
        return sections;
    }

    private boolean asks(Part part) {
        return (only.isEmpty() && baseline.isEmpty()) || only.contains(part);
    }

    private ExperimentSize scale() {
        ExperimentSize scale = options.scale();
        if (!keys.isEmpty() && keys.size() != 2) {
            throw new IllegalArgumentException("--keys takes two numbers, not " + keys.size());
        }
        return keys.isEmpty() ? scale : scale.withKeyCounts(keys);
    }
}
