package coterie.benchmarks.harness;

import java.util.List;
import picocli.CommandLine.Option;

/** The {@code --launcher} option of the benchmarks that start Coterie in child processes. */
public final class LauncherOption {
    @Option(
            names = "--launcher",
            split = ",",
            paramLabel = "WORD",
            defaultValue = "./coterie",
            description = "The command that runs Coterie, with commas between its words.")
    private List<String> command = List.of();

    public List<String> command() {
        return command;
    }
}
