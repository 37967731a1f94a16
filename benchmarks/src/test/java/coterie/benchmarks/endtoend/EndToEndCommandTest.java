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

    @Test
    @Tag("long")
    @Tag("tools")
    void rateCurveAndOverloadProduceTablesAndCharts(@TempDir Path directory) throws IOException {
        int status =
                command.run(
                        "--launcher=" + String.join(",", ClassPathLauncher.command()),
                        "--tiny",
                        "--only=curve,overload",
                        "--output=" + directory);
        assertThat(status).as(command.err()).isZero();
        assertThat(command.out())
                .contains("peak: ", "| closed loop, 64 clients | ", "| 100 % of the peak | ")
                .contains("goodput while overloaded", "| second 1 | ");
        assertThat(directory.resolve("outside-curve.svg")).isNotEmptyFile();
        assertThat(directory.resolve("outside-overload-uniform.svg")).isNotEmptyFile();
        assertThat(Files.readString(directory.resolve("outside.md")))
                .contains("(outside-curve.svg)");
        List<String> lines = Files.readAllLines(directory.resolve("outside.csv"));
        int columns = lines.getFirst().split(",", -1).length;
        assertThat(lines)
                .anyMatch(line -> line.startsWith("overload-zipfian,\"second 2\","))
                .allMatch(line -> countFields(line) == columns);
    }

    @Test
    @Tag("long")
    @Tag("tools")
    void warmUpAndWriteCostsAreMeasured() {
        int status =
                command.run(
                        "--launcher=" + String.join(",", ClassPathLauncher.command()),
                        "--tiny",
                        "--only=warmup,writes,maps,batches,dynamodb");

        assertThat(status).as(command.err()).isZero();
        assertThat(command.out())
                .contains(
                        "| first period | ",
                        "| siblings | ",
                        "| feed | ",
                        "| batches of reads | ",
                        "| adds to a set of 10000 | ",
                        "| Query of 100 | ",
                        "| ADD to one item | ");
    }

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

    @Tag("long")
    @Tag("processes")
    @Tag("regions")
    @Test
    void regionsAreMeasured() {
        String launcher = String.join(",", ClassPathLauncher.command());
        int status = command.run("--launcher=" + launcher, "--tiny", "--only=regions");

        assertThat(status).isZero();
        assertThat(command.out())
                .contains("| local, 80ms ")
                .containsPattern("isolation, [1-9][\\d,]* hints were delivered");
    }

    @Test
    @Tag("long")
    @Tag("tools")
    void dataBeyondMemoryIsMeasured() {
        String launcher = String.join(",", ClassPathLauncher.command());
        int status =
                command.run("--launcher=" + launcher, "--tiny", "--single-node", "--only=keys");

        assertThat(status).as(command.err()).isZero();
        assumeThat(command.out())
                .as("needs FUSE and a control group")
                .doesNotContain("- not measured");
        assertThat(command.out())
                .contains("| instant reads | reads of 1 ms |", "| Backup | ", "| New keys | ")
                .containsPattern("\\| Growth for each overwrite during a backup \\| [\\d.]+ kB")
                .containsPattern("\\| Refill \\| [1-9][\\d,]* keys/s");
    }

    @Test
    @Tag("long")
    @Tag("tools")
    void backupsAreMeasured() {
        String launcher = String.join(",", ClassPathLauncher.command());
        int status = command.run("--launcher=" + launcher, "--tiny", "--only=pause,backup");
        assertThat(status).as(command.err()).isZero();
        assertThat(command.out())
                .containsPattern("the pause took \\d+ ms")
                .containsPattern("1,000 keys: backup-all [\\d.]+ s and [1-9]\\d* MiB");
    }

    @Tag("long")
    @Tag("processes")
    @Test
    void recoveryIsMeasured() {
        String launcher = String.join(",", ClassPathLauncher.command());
        int status = command.run("--launcher=" + launcher, "--tiny", "--only=absence,recovery");
        assertThat(status).as(command.err()).isZero();
        assertThat(command.out())
                .containsPattern("[1-9][\\d,]* hints were delivered")
                .contains("| catching up | ", "refill: ", "file copy: ", "after compaction");
    }

    @Tag("long")
    @Tag("processes")
    @Test
    void baselineOptionComparesTwoBuilds() {
        String launcher = String.join(",", ClassPathLauncher.command());
        int status = command.run("--launcher=" + launcher, "--baseline=" + launcher, "--tiny");

        assertThat(status).as(command.err()).isZero();
        assertThat(command.out())
                .contains(
                        "| uncached strong writes | ",
                        "| 10 % of the peak, baseline | ",
                        "paired rounds, writes ÷ writes, baseline");
    }

    @Tag("long")
    @Tag("processes")
    @Test
    void sickNodeEventsProduceATableAndAChart(@TempDir Path directory) {
        int status =
                command.run(
                        "--launcher=" + String.join(",", ClassPathLauncher.command()),
                        "--tiny",
                        "--only=sick",
                        "--systems=coterie,java-client",
                        "--events=failing-disk,leave",
                        "--event-seconds=1",
                        "--rate=50",
                        "--output=" + directory);

        assertThat(status).as(command.err()).isZero();
        assertThat(command.out())
                .contains("| Java client, all nodes |", "| failing-disk | ", "| leave | ")
                .doesNotContain("| join | ");
        assertThat(directory.resolve("outside-sick.svg")).isNotEmptyFile();
    }

    @Test
    void invalidSickNodeOptionsAreUsageErrors() {
        assertThat(command.run("--only=sick", "--event-seconds=0")).isEqualTo(2);
        assertThat(command.run("--only=sick", "--rate=9")).isEqualTo(2);
        assertThat(command.run("--only=sick", "--systems=etcd-leader", "--events=join"))
                .isEqualTo(2);
        assertThat(command.err())
                .contains("from 1 to 600, not 0", "[join] are measured only for Coterie");
    }

    @Test
    void invalidOptionsAreUsageErrors() {
        assertThat(command.run("--keys=1,2,3")).isEqualTo(2);
        assertThat(command.run("--only=mood")).isEqualTo(2);
        assertThat(command.run("--only=dynamodb", "--items=150")).isEqualTo(2);
        assertThat(command.err()).contains("--keys takes two numbers, not 3", "mood");
    }

    @Test
    void aClusterThatDoesNotStartIsReported() {
        assertThat(command.run("--launcher=false", "--tiny", "--only=sizes")).isEqualTo(1);
        assertThat(command.err()).contains("node n1 exited with status 1");
    }

    /** Commas inside quotes do not separate fields. */
    private static int countFields(String line) {
        return line.replaceAll("\"[^\"]*\"", "").split(",", -1).length;
    }
}
