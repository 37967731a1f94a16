package coterie.benchmarks.report;

import static org.assertj.core.api.Assertions.assertThat;

import coterie.benchmarks.BenchCommand;
import java.io.PrintWriter;
import java.io.StringWriter;
import java.nio.file.Path;
import java.util.List;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;
import picocli.CommandLine;

@Tag("ci")
class ReportCommandTest {
    @TempDir private Path directory;
    private final StringWriter err = new StringWriter();

    @Test
    void planListsBenchmarksAndCommandsWithoutRunningThem() {
        assertThat(report("--plan")).isZero();

        assertThat(err.toString())
                .contains("8 parts at commit ", " in all, into " + directory)
                .contains("./coterie bench growth --output=" + directory)
                .contains("--output=" + directory + " --compare w=1 w=2 w=3");
        assertThat(directory).isEmptyDirectory();
    }

    @Test
    void onlyOptionSelectsBenchmarks() {
        assertThat(report("--plan", "--short", "--only=prices,parts")).isZero();

        assertThat(err.toString())
                .contains("2 parts at commit ", "bench prices --short", "bench parts --short")
                .doesNotContain("bench growth");
    }

    @Test
    void unknownBenchmarkIsRejected() {
        assertThat(report("--only=price")).isEqualTo(2);

        assertThat(err.toString()).contains("--only 'price' is not one of [prices, staleness,");
    }

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void commandOfEveryBenchmarkParses(boolean isShort) {
        CommandLine bench = new CommandLine(new BenchCommand());
        for (ReportEntry entry : ReportEntry.all(isShort)) {
            List<String> arguments = entry.command("docs/benchmarks");
            assertThat(
                            bench.parseArgs(
                                            arguments
                                                    .subList(1, arguments.size())
                                                    .toArray(String[]::new))
                                    .errors())
                    .isEmpty();
        }
    }

    private int report(String... options) {
        CommandLine command = new CommandLine(new ReportCommand()).setErr(new PrintWriter(err));
        String[] arguments = new String[options.length + 1];
        arguments[0] = "--output=" + directory;
        System.arraycopy(options, 0, arguments, 1, options.length);
        return command.execute(arguments);
    }
}
