package coterie.benchmarks.report;

import coterie.benchmarks.harness.BenchmarkCommand;
import coterie.benchmarks.harness.LauncherOption;
import coterie.benchmarks.load.ProcessCluster;
import coterie.benchmarks.simulation.GitCommit;
import java.io.IOException;
import java.lang.ProcessBuilder.Redirect;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;

/**
 * The {@code ./coterie bench report} command, which runs the benchmarks and writes an index of
 * their results.
 */
@Command(
        name = "report",
        mixinStandardHelpOptions = true,
        sortOptions = false,
        description = {
            "Runs the benchmarks one after another, each in its own process, and writes tables,"
                    + " charts and a README.md that links to them.",
            "After an interruption it resumes: results of the same command at the current commit"
                    + " are kept.",
            "If one part fails, the others still run."
        },
        footer = "coterie bench report --short --output measured")
public final class ReportCommand extends BenchmarkCommand {
    /** How long a benchmark may take to end its own processes. */
    private static final Duration STOP_TIMEOUT = Duration.ofSeconds(30);

    @Option(
            names = "--output",
            paramLabel = "DIR",
            defaultValue = "docs/benchmarks",
            description = "The output directory. Default: ${DEFAULT-VALUE}.")
    private Path output = Path.of("docs/benchmarks");

    @Option(
            names = "--short",
            description = "Measure less of each part, for rough results in half an hour.")
    private boolean isShort;

    @Option(
            names = "--only",
            paramLabel = "NAME",
            split = ",",
            description = "Measure only these parts; the index still links to all results.")
    private List<String> only = List.of();

    @Option(names = "--again", description = "Repeat parts that have already been measured.")
    private boolean ignoresExistingResults;

    @Option(
            names = "--dirty",
            description = "Measure even with uncommitted changes; the tables then say so.")
    private boolean isDirtyAllowed;

    @Option(names = "--plan", description = "Print the plan without measuring.")
    private boolean isDryRun;

    @Mixin private final LauncherOption launcher = new LauncherOption();

    /** Called by picocli. */
    public ReportCommand() {}

    @Override
    protected int run() throws IOException, InterruptedException {
        List<ReportEntry> allEntries = ReportEntry.all(isShort);
        List<ReportEntry> selected = selectEntries(allEntries);
        String commit = GitCommit.current();
        if (commit.endsWith("-dirty") && !isDirtyAllowed && !isDryRun) {
            throw new IllegalArgumentException(
                    "sources differ from commit %s, so the results could not be reproduced; commit them, or use"
                                    .formatted(commit.replace("-dirty", ""))
                            + " --dirty");
        }
        ReportRunner runner =
                new ReportRunner(output, commit, this::launch, System::nanoTime, err());
        List<ReportEntry> missing =
                ignoresExistingResults ? selected : runner.entriesWithoutResults(selected);
        runner.printPlan(missing);
        if (isDryRun) {
            return 0;
        }
        List<String> failed = runner.measure(missing, allEntries);
        if (!failed.isEmpty()) {
            return fail("failed: " + String.join(", ", failed));
        }
        return 0;
    }

    /** Runs one benchmark. Its progress goes to standard error, and its tables to its files. */
    private int launch(List<String> arguments) throws IOException, InterruptedException {
        List<String> command = new ArrayList<>(launcher.command());
        command.addAll(arguments);
        Process process =
                new ProcessBuilder(command)
                        .redirectOutput(Redirect.DISCARD)
                        .redirectError(Redirect.INHERIT)
                        .start();
        process.getOutputStream().close();
        Runnable stop =
                () -> {
                    process.destroy();
                    ProcessCluster.awaitExit(process, STOP_TIMEOUT);
                };
        // The hook is never removed: there are few, and it does nothing once the process has ended.
        Runtime.getRuntime().addShutdownHook(new Thread(stop));
        try {
            return process.waitFor();
        } finally {
            stop.run();
        }
    }

    private List<ReportEntry> selectEntries(List<ReportEntry> allEntries) {
        List<String> unknown = new ArrayList<>(only);
        allEntries.forEach(entry -> unknown.remove(entry.name()));
        if (!unknown.isEmpty()) {
            throw new IllegalArgumentException(
                    "--only '%s' is not one of %s"
                            .formatted(
                                    unknown.getFirst(),
                                    allEntries.stream().map(ReportEntry::name).toList()));
        }
        return only.isEmpty()
                ? allEntries
                : allEntries.stream().filter(entry -> only.contains(entry.name())).toList();
    }
}
