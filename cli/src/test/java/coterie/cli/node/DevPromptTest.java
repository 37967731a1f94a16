package coterie.cli.node;

import static org.assertj.core.api.Assertions.assertThat;

import coterie.cli.testkit.CliResult;
import coterie.cli.testkit.EmbeddedCluster;
import coterie.config.SettingSources;
import java.nio.file.Path;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

@Tag("ci")
class DevPromptTest {

    @TempDir private Path directory;

    @Test
    void partitionSeparatesTheSidesAcrossARestartUntilItIsHealed() throws Exception {
        try (EmbeddedCluster cluster =
                new EmbeddedCluster(directory, 3, new SettingSources()).awaitClusterId()) {
            DevPrompt prompt = new DevPrompt(cluster.localCluster());
            assertThat(prompt.run("heal")).isEqualTo("there is no network partition");
            assertThat(prompt.run("partition")).isEqualTo("name some of the nodes [n1, n2, n3]");
            assertThat(prompt.run("partition n1 n7")).startsWith("there is no node n7; ");
            cluster.run(0, "put", "b", "before", "v", "--w", "all").assertSuccess();

            assertThat(prompt.run("partition n1")).isEqualTo("cut off from the other nodes: n1");
            cluster.run(1, "put", "b", "majority", "v").assertSuccess();
            assertThat(cluster.run(0, "put", "b", "two", "v").err()).contains("n2", "n3");
            assertThat(prompt.run("kill n1")).isEqualTo("killed n1");
            assertThat(prompt.run("start n1")).isEqualTo("started n1");
            assertThat(prompt.run("status")).endsWith("\ncut off from the other nodes: n1");
            assertThat(cluster.run(0, "get", "b", "majority").err()).contains("n2", "n3");

            assertThat(prompt.run("heal")).isEqualTo("healed");
            assertThat(prompt.run("wait")).isEqualTo("settled");
            cluster.run(0, "get", "b", "majority", "--r", "all").assertSuccess();
        }
    }

    @Test
    void helpPointsToTheSettingsInsteadOfListingThem() {
        assertThat(CliResult.run("dev", "--help").assertSuccess())
                .contains("--nodes=", "--config=", "docs/configuration.md")
                .doesNotContain("--hints.max-age");
        assertThat(CliResult.run("dev", "--hints.max-age", "1h", "--regions", "5").err())
                .contains("--regions '5' is not from 1 to 4");
        assertThat(CliResult.run("dev", "--hints.max-ag", "1h").err())
                .contains("did you mean --hints.max-age?");
    }

    @Test
    void delayAndTheNumberOfRegionsHaveLimits() {
        assertThat(DevPrompt.parseDelay("0ms")).isZero();
        assertThat(DevPrompt.parseDelay("200ms")).hasMillis(200);
        assertThat(CliResult.run("dev", "--wan-delay", "201ms").err())
                .contains("--wan-delay '201ms' is not a time from 0ms to 200ms");
        assertThat(CliResult.run("dev", "--regions", "5").err())
                .contains("--regions '5' is not from 1 to 4");
        assertThat(CliResult.run("dev", "--regions", "2", "--nodes", "2").err())
                .contains("--nodes '2' is not from 3 to 32");
    }
}
