package coterie.benchmarks.report;

import coterie.benchmarks.simulation.Commit;
import java.io.IOException;
import java.io.PrintWriter;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import java.util.concurrent.Callable;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.Option;
import picocli.CommandLine.ParameterException;
import picocli.CommandLine.Spec;

/** {@code ./coterie bench report}. */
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
public final class ReportCommand implements Callable<Integer> {
    @Spec private @Nullable CommandSpec spec;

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
    private boolean isAgain;

    @Option(
            names = "--dirty",
            description = "Measure even with uncommitted changes; the tables then say so.")
    private boolean isDirtyAllowed;

    @Option(names = "--plan", description = "Print the plan without measuring.")
    private boolean isPlan;

    @Option(
            names = "--launcher",
            split = ",",
            paramLabel = "WORD",
            defaultValue = "./coterie",
            description = "The command that runs Coterie, with commas between its words.")
    private List<String> launcher = List.of();

    /** Made by the command line. */
    public ReportCommand() {}

    @Override
    public Integer call() throws IOException, InterruptedException {
        CommandSpec command = Objects.requireNonNull(spec);
        PrintWriter err = command.commandLine().getErr();
        List<Chapter> all = Chapter.all(isShort);
        List<Chapter> chosen = chosen(command, all);
        String commit = Commit.current();
        if (commit.endsWith("-dirty") && !isDirtyAllowed && !isPlan) {
            throw new ParameterException(
                    command.commandLine(),
                    "sources differ from commit %s, so the results could not be reproduced; commit them, or use"
                                    .formatted(commit.replace("-dirty", ""))
                            + " --dirty");
        }
        Report report =
                new Report(output, commit, new LaunchedProcess(launcher), System::nanoTime, err);
        List<Chapter> missing = isAgain ? chosen : report.missing(chosen);
        report.announce(missing);
        if (isPlan) {
            return 0;
        }
        List<String> failed = report.measure(missing, all);
        if (!failed.isEmpty()) {
            err.println("failed: " + String.join(", ", failed));
            return 1;
        }
        return 0;
    }

    private List<Chapter> chosen(CommandSpec command, List<Chapter> all) {
        List<String> unknown = new ArrayList<>(only);
        all.forEach(chapter -> unknown.remove(chapter.name()));
        if (!unknown.isEmpty()) {
            throw new ParameterException(
                    command.commandLine(),
                    "--only '%s' is not one of %s"
                            .formatted(
                                    unknown.getFirst(), all.stream().map(Chapter::name).toList()));
        }
        return only.isEmpty()
                ? all
                : all.stream().filter(chapter -> only.contains(chapter.name())).toList();
    }
}
