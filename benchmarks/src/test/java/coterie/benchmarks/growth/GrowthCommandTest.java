package coterie.benchmarks.growth;

import static org.assertj.core.api.Assertions.assertThat;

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
class GrowthCommandTest {
    private final CommandRunner command = new CommandRunner(GrowthCommand::new);

    @Test
    @Tag("long")
    @Tag("tools")
    void siblingCountStaysConstantWhileReadsAndWritesAreMeasured(@TempDir Path directory)
            throws IOException {
        int status =
                command.run(
                        "--launcher=" + String.join(",", ClassPathLauncher.command()),
                        "--only=siblings",
                        "--values=1,3",
                        "--seconds=0.3",
                        "--runs=2",
                        "--clients=4",
                        "--output=" + directory);
        assertThat(status).as(command.err()).isZero();
        List<String> lines = Files.readAllLines(directory.resolve("growth.csv"));
        assertThat(lines).hasSize(1 + 2 * GrowthRequest.values().length);
        assertThat(quorumReadMetric(lines, "siblings,1", "bytes_read")).isEqualTo(100);
        // The response is a JSON document with three Base64 values and their metadata.
        double bytesWithThreeSiblings = quorumReadMetric(lines, "siblings,3", "bytes_read");
        assertThat(bytesWithThreeSiblings).isBetween(3 * 133.0, 3 * 133 + 600.0);
        assertThat(quorumReadMetric(lines, "siblings,3", "failures")).isZero();
        assertThat(Files.readString(directory.resolve("growth.md")))
                .contains("| 3 | ", "read, R = 1", "write, W = 2");
        assertThat(directory.resolve("growth-siblings.svg")).content().contains("write, W = 2");
    }

    @Test
    void invalidOptionsAreUsageErrors() {
        assertThat(command.run("--only=weather")).isEqualTo(2);
        assertThat(command.run("--values=1,2")).isEqualTo(2);
        assertThat(command.run("--only=nodes", "--values=2")).isEqualTo(2);
        assertThat(command.run("--only=partitions", "--values=63")).isEqualTo(2);
        assertThat(command.run("--only=siblings", "--values=101")).isEqualTo(2);
        assertThat(command.run("--runs=0")).isEqualTo(2);
        assertThat(command.err())
                .contains("'weather'", "2 nodes: must be from 3 to", "101 siblings", "--runs");
    }

    @Test
    void aClusterThatDoesNotStartIsReported() {
        assertThat(command.run("--launcher=false", "--only=bytes", "--values=1")).isEqualTo(1);
        assertThat(command.err()).contains("the cluster process exited");
    }

    /** Returns a column of the CSV row for reads with R = 2. */
    private static double quorumReadMetric(List<String> lines, String rowPrefix, String column) {
        int index = List.of(lines.getFirst().split(",", -1)).indexOf(column);
        String line =
                lines.stream()
                        .filter(row -> row.startsWith(rowPrefix + ","))
                        .filter(row -> row.contains(",read R = 2,"))
                        .findFirst()
                        .orElseThrow();
        return Double.parseDouble(line.split(",", -1)[index]);
    }
}
