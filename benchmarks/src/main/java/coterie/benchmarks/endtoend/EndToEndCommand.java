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
                    + " recovery after an absence, a crash or a lost disk, backups, and two regions."
                    + " It starts and stops the nodes itself.",
            "'--only sick' counts failed and slow requests while one node of four is sick, and"
                    + " does the same for etcd. It needs Linux 5.19 and gcc.",
            "Percentiles are those of successful requests, and count from when a request was due."
                    + " 'server µs' is the CPU time of all nodes per request, and 'client µs' that of"
                    + " the load generator, which shares the machine."
        },
        footer = "coterie bench outside --short")
public final class EndToEndCommand extends BenchmarkCommand {

    /** The experiments that can be selected. */
    enum Experiment {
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
        recovery,
        pause,
        backup,
        regions,
        memory,
        sick
    }

    @Option(
            names = "--only",
            split = ",",
            paramLabel = "PART",
            description = "${COMPLETION-CANDIDATES}. Default: all but sick.")
    private List<Experiment> only = List.of();

    @Option(
            names = "--keys",
            split = ",",
            paramLabel = "FEW,MANY",
            description =
                    "The two key counts to compare. Default: 100000,5000000, or 50000,300000 with"
                            + " --short.")
    private List<Integer> keyCounts = List.of();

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

    @Mixin private final CassandraOptions cassandra = new CassandraOptions();
    @Mixin private final SickNodeOptions sickNode = new SickNodeOptions();
    @Mixin private final TestbedOptions options = new TestbedOptions();
    @Mixin private final TableOptions tables = new TableOptions();

    /** Called by picocli. */
    public EndToEndCommand() {}

    @Override
    protected int run() throws InterruptedException {
        try {
            Testbed testbed = options.createTestbed(experimentSize(), new ProgressPrinter(err()));
            ExperimentReport report = new ExperimentReport(measure(testbed));
            tables.write(
                    "outside",
                    out -> {
                        testbed.rounds().printNotes(out);
                        report.markdown(out);
                    },
                    report::csv,
                    report.charts());
            return 0;
        } catch (IOException e) {
            return fail("the cluster failed: " + e.getMessage());
        }
    }

    private List<ExperimentResult> measure(Testbed testbed)
            throws IOException, InterruptedException {
        List<ExperimentResult> sections = new ArrayList<>();
        if (only.contains(Experiment.sick)) {
            sections.add(sickNode.createExperiment(testbed).measure());
        }
        if (!baseline.isEmpty()) {
            sections.add(new BaselineExperiment(testbed, baseline).measure());
        }
        if (isSelected(Experiment.warmup)) {
            sections.add(new WarmUpExperiment(testbed).measure());
        }
        if (isSelected(Experiment.writes)) {
            sections.add(new WriteCostExperiment(testbed).measure());
        }
        if (isSelected(Experiment.maps)) {
            sections.add(new MapExperiment(testbed).measure());
        }
        if (isSelected(Experiment.batches)) {
            sections.add(new BatchExperiment(testbed).measure());
        }
        if (isSelected(Experiment.dynamodb)) {
            sections.add(new DynamoExperiment(testbed, items).measure());
        }
        if (isSelected(Experiment.sizes)) {
            sections.add(new ValueSizeExperiment(testbed).measure());
        }
        if (isSelected(Experiment.keys)) {
            sections.add(
                    new KeyCountExperiment(testbed, isSingleNode ? 1 : Testbed.NODES, isStrong)
                            .measure());
            if (!isStrong) {
                sections.add(
                        new ColdDataExperiment(testbed, baseline, cassandra.create()).measure());
            }
        }
        if (isSelected(Experiment.curve)
                || isSelected(Experiment.overload)
                || isSelected(Experiment.dead)) {
            sections.addAll(measureAtFixedRates(testbed));
        }
        if (isSelected(Experiment.absence)) {
            sections.add(new RecoveryExperiment(testbed).measureOutage());
        }
        if (isSelected(Experiment.recovery)) {
            sections.add(new RecoveryExperiment(testbed).measureCrashAndRefill());
        }
        if (isSelected(Experiment.pause)) {
            sections.add(new BackupExperiment(testbed).measurePause());
        }
        if (isSelected(Experiment.backup)) {
            sections.add(new BackupExperiment(testbed).measureSizes());
        }
        if (isSelected(Experiment.regions)) {
            sections.addAll(new RegionExperiment(testbed).measure());
        }
        if (isSelected(Experiment.memory)) {
            sections.add(new MemoryExperiment(testbed).measure());
        }
        return sections;
    }

    /** Runs the experiments whose request rates are fractions of the peak rate. */
    private List<ExperimentResult> measureAtFixedRates(Testbed testbed)
            throws IOException, InterruptedException {
        List<ExperimentResult> sections = new ArrayList<>();
        try (ProcessCluster cluster = testbed.startNodes()) {
            PeakThroughput.Calibration calibration = PeakThroughput.calibrate(testbed, cluster);
            testbed.progress().println(calibration.peak().description());
            if (isSelected(Experiment.curve)) {
                sections.add(new RateCurveExperiment(testbed).measure(calibration));
            }
            if (isSelected(Experiment.overload)) {
                for (KeyDistribution.Name name :
                        List.of(KeyDistribution.Name.uniform, KeyDistribution.Name.zipfian)) {
                    sections.add(new OverloadExperiment(testbed, name).measure(calibration.load()));
                }
            }
            if (isSelected(Experiment.dead)) {
                sections.add(new DeadNodeExperiment(testbed).measure(cluster, calibration));
            }
        }
        return sections;
    }

    private boolean isSelected(Experiment experiment) {
        return (only.isEmpty() && baseline.isEmpty()) || only.contains(experiment);
    }

    private ExperimentSize experimentSize() {
        ExperimentSize size = options.experimentSize();
        if (!keyCounts.isEmpty() && keyCounts.size() != 2) {
            throw new IllegalArgumentException("--keys takes two numbers, not " + keyCounts.size());
        }
        return keyCounts.isEmpty() ? size : size.withKeyCounts(keyCounts);
    }
}
