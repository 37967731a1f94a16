package coterie.benchmarks.endtoend;

import coterie.benchmarks.harness.BenchmarkCommand;
import coterie.benchmarks.harness.ProgressPrinter;
import coterie.benchmarks.harness.TableOptions;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;

/**
 * The {@code ./coterie bench outside} command, which measures server processes end to end over
 * HTTP.
 */
@Command(
        name = "outside",
        mixinStandardHelpOptions = true,
        sortOptions = false,
        description = {
            "Measures 'serve' processes over HTTP: their memory, data beyond memory, one sick"
                    + " node, or this build against another. It starts and stops the nodes itself.",
            "'memory' saturates three nodes. 'keys' gives one node more data than page cache, and"
                    + " does the same for Cassandra if it is installed. 'sick' counts failed and"
                    + " slow requests while one node of four is sick, and needs Linux 5.19"
                    + " and gcc. 'clients' measures the CPU time of the three client libraries."
                    + " 'floods' times a quiet caller beside a busy one, also on etcd if it is"
                    + " installed, and needs Linux.",
            "Percentiles are those of successful requests, and count from when a request was due."
                    + " 'server µs' is the CPU time of all nodes per request, and 'client µs' that of"
                    + " the load generator, which shares the machine."
        },
        footer = "coterie bench outside --short")
public final class EndToEndCommand extends BenchmarkCommand {

    /** The experiments that can be selected. */
    enum Experiment {
        clients,
        floods,
        keys,
        memory,
        sick
    }

    @Option(
            names = "--only",
            split = ",",
            paramLabel = "PART",
            description = "${COMPLETION-CANDIDATES}. Default: keys and memory.")
    private List<Experiment> only = List.of();

    @Option(
            names = "--baseline",
            split = ",",
            paramLabel = "WORD",
            description =
                    "The command that runs another build, with commas between its words. The two builds"
                            + " are compared, and other parts run only if --only names them.")
    private List<String> baseline = List.of();

    @Option(
            names = "--loads",
            split = ",",
            paramLabel = "LOAD",
            description = "What --baseline compares: ${COMPLETION-CANDIDATES}. Default: all.")
    private List<BaselineExperiment.Load> loads = List.of(BaselineExperiment.Load.values());

    @Mixin private final CassandraOptions cassandra = new CassandraOptions();
    @Mixin private final SickNodeOptions sickNode = new SickNodeOptions();
    @Mixin private final TestbedOptions options = new TestbedOptions();
    @Mixin private final TableOptions tables = new TableOptions();

    /** Called by picocli. */
    public EndToEndCommand() {}

    @Override
    protected int run() throws InterruptedException {
        try {
            Testbed testbed = options.createTestbed(new ProgressPrinter(err()));
            ExperimentReport report = new ExperimentReport(measure(testbed));
            tables.write(
                    "outside",
                    out -> {
                        testbed.rounds().printNotes(out);
                        report.markdown(out);
                    },
                    report::csv,
                    Map.of());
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
        if (only.contains(Experiment.clients)) {
            sections.add(new ClientsExperiment(testbed).measure());
        }
        if (only.contains(Experiment.floods)) {
            sections.add(new FloodExperiment(testbed).measure());
        }
        if (!baseline.isEmpty()) {
            sections.add(new BaselineExperiment(testbed, baseline, loads).measure());
        }
        if (isSelected(Experiment.keys)) {
            sections.add(new ColdDataExperiment(testbed, baseline, cassandra.create()).measure());
        }
        if (isSelected(Experiment.memory)) {
            sections.add(new MemoryExperiment(testbed).measure());
        }
        return sections;
    }

    private boolean isSelected(Experiment experiment) {
        return (only.isEmpty() && baseline.isEmpty()) || only.contains(experiment);
    }
}
