package coterie.benchmarks.endtoend;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assumptions.assumeThat;

import coterie.benchmarks.harness.CommandRunner;
import coterie.benchmarks.load.ClassPathLauncher;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

@Tag("ci")
class EndToEndCommandTest {
    private final CommandRunner command = new CommandRunner(EndToEndCommand::new);

    @Tag("long")
    @Tag("processes")
    @Test
    void memoryIsMeasured() {
        String launcher = String.join(",", ClassPathLauncher.command());
        int status = command.run("--launcher=" + launcher, "--tiny", "--only=memory");

        assertThat(status).as(command.err()).isZero();
        assertThat(command.out())
                .containsPattern("default heap: [1-9]\\d* MiB, .* mapped files [1-9]")
                .contains("| heap of 256 MiB | ");
    }

    @Test
    @Tag("long")
    @Tag("load")
    void aQuietCallerIsTimedBesideEachFlood() {
        String launcher = String.join(",", ClassPathLauncher.command());

        int status = command.run("--launcher=" + launcher, "--tiny", "--only=floods");

        assertThat(status).as(command.err()).isZero();
        assertThat(command.out())
                .contains("| Coterie, beside listings | ", "| Coterie, idle | ")
                .contains("- Coterie, large siblings alone: ");
    }

    @Test
    @Tag("long")
    @Tag("tools")
    void aClientIsComparedWithBareRequests() {
        String launcher = String.join(",", ClassPathLauncher.command());

        int status = command.run("--launcher=" + launcher, "--tiny", "--only=clients");

        assertThat(status).as(command.err()).isZero();
        assertThat(command.out())
                .containsPattern("Java, get: \\d+ µs; ÷ bare: ")
                .contains("- Python", "- TypeScript");
    }

    @Test
    @Tag("long")
    @Tag("tools")
    void dataBeyondMemoryIsMeasured() {
        String launcher = String.join(",", ClassPathLauncher.command());
        int status = command.run("--launcher=" + launcher, "--tiny", "--only=keys");

        assertThat(status).as(command.err()).isZero();
        assumeThat(command.out())
                .as("needs FUSE and a control group")
                .doesNotContain("- not measured");
        assertThat(command.out())
                .contains("| instant reads | reads of 1 ms |", "| Backup | ", "| New keys | ")
                .containsPattern("\\| Growth for each overwrite during a backup \\| [\\d.]+ kB")
                .containsPattern("\\| Refill \\| [1-9][\\d,]* keys/s");
    }

    @Tag("long")
    @Tag("processes")
    @Test
    void baselineOptionComparesTwoBuilds() {
        String launcher = String.join(",", ClassPathLauncher.command());
        int status =
                command.run(
                        "--launcher=" + launcher,
                        "--baseline=" + launcher,
                        "--tiny",
                        "--loads=mixed,strong,light");

        assertThat(status).as(command.err()).isZero();
        assertThat(command.out())
                .contains("| strong | ", "| light, baseline | 500 | ")
                .containsPattern("mixed ÷ baseline: CPU time \\d\\.\\d+ ± \\d");
    }

    @Tag("long")
    @Tag("processes")
    @Test
    void sickNodeEventsProduceATableAndCsv(@TempDir Path directory) throws IOException {
        int status =
                command.run(
                        "--launcher=" + String.join(",", ClassPathLauncher.command()),
                        "--tiny",
                        "--only=sick",
                        "--systems=coterie,java-client",
                        "--events=failing-disk,restart",
                        "--event-seconds=1",
                        "--rate=50",
                        "--output=" + directory);

        assertThat(status).as(command.err()).isZero();
        assertThat(command.out())
                .contains("| Java client, all nodes |", "| failing-disk | ", "| restart | ")
                .doesNotContain("| crash | ");
        List<String> lines = Files.readAllLines(directory.resolve("outside.csv"));
        int columns = lines.getFirst().split(",", -1).length;
        assertThat(lines)
                .anyMatch(line -> line.startsWith("sick,\"restart, "))
                .allMatch(line -> countFields(line) == columns);
    }

    @Test
    void invalidSickNodeOptionsAreUsageErrors() {
        assertThat(command.run("--only=sick", "--event-seconds=0")).isEqualTo(2);
        assertThat(command.run("--only=sick", "--rate=9")).isEqualTo(2);
        assertThat(command.err()).contains("from 1 to 600, not 0", "from 10 to 2000, not 9");
    }

    @Test
    void invalidOptionsAreUsageErrors() {
        assertThat(command.run("--seconds=0")).isEqualTo(2);
        assertThat(command.run("--only=mood")).isEqualTo(2);

        assertThat(command.err()).contains("--seconds must be from 1 to 300, not 0", "mood");
    }

    @Test
    void aClusterThatDoesNotStartIsReported() {
        assertThat(command.run("--launcher=false", "--tiny", "--only=memory")).isEqualTo(1);
        assertThat(command.err()).contains("node n1 exited with status 1");
    }

    /** Commas inside quotes do not separate fields. */
    private static int countFields(String line) {
        return line.replaceAll("\"[^\"]*\"", "").split(",", -1).length;
    }
}
