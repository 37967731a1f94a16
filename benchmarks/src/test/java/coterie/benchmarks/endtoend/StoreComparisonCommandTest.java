package coterie.benchmarks.endtoend;

import static org.assertj.core.api.Assertions.assertThat;

import coterie.benchmarks.load.ClassPathLauncher;
import java.io.IOException;
import java.io.PrintWriter;
import java.io.StringWriter;
import java.nio.file.Files;
import java.nio.file.Path;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import picocli.CommandLine;

@Tag("ci")
class StoreComparisonCommandTest {
    private final StringWriter output = new StringWriter();

    private int run(String... options) {
        return new CommandLine(new StoreComparisonCommand())
                .setOut(new PrintWriter(output))
                .setErr(new PrintWriter(output, true))
                .execute(options);
    }

    @Test
    @Tag("long")
    @Tag("tools")
    void installedStoresAreComparedAndMissingStoresAreListed(@TempDir Path directory)
            throws IOException {
        int status =
                run(
                        "--launcher=" + String.join(",", ClassPathLauncher.command()),
                        "--tiny",
                        "--cassandra=" + directory.resolve("none"),
                        "--output=" + directory);

        assertThat(status).as(output.toString()).isZero();
        assertThat(Files.readString(directory.resolve("peers.md")))
                .contains(
                        "Cassandra: not installed (`mvn ",
                        "50% reads at 1,000 requests a second",
                        "Coterie, p99.9 of all requests: ",
                        "| Coterie, default settings | ",
                        "| Coterie, overwrites | ",
                        "Coterie loads ",
                        "| Coterie, from ",
                        "| Coterie, strong keys | ")
                .containsAnyOf("times etcd", "etcd: not installed");
        assertThat(Files.readAllLines(directory.resolve("peers.csv")))
                .filteredOn(line -> line.matches("(mixed|writes|reads),.*"))
                .as("no request fails, and each read finds its value")
                .anyMatch(line -> line.startsWith("mixed,\"Coterie, strong keys\","))
                .allMatch(line -> line.endsWith(",\"\""));
    }

    @Test
    void commandFailsWhenSelectedStoreIsUnavailable(@TempDir Path directory) {
        assertThat(run("--only=cassandra", "--cassandra=" + directory.resolve("none"))).isOne();
        assertThat(run("--only=cassandra", "--cassandra=" + directory)).isOne();
        assertThat(run("--only=riak")).isEqualTo(2);
        assertThat(run("--rate=0")).isEqualTo(2);
        assertThat(output.toString())
                .contains(
                        "not installed",
                        "has no jar of cassandra-all",
                        "riak",
                        "--rate must be at least 1");
    }
}
