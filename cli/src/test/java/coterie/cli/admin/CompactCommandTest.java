package coterie.cli.admin;

import static org.assertj.core.api.Assertions.assertThat;

import coterie.cli.testkit.CliResult;
import coterie.cli.testkit.EmbeddedCluster;
import coterie.config.SettingSources;
import java.nio.file.Path;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

@Tag("ci")
class CompactCommandTest {

    @TempDir private Path directory;

    @Test
    void aRunningClusterIsCompactedAndKeepsItsValues() throws Exception {
        try (EmbeddedCluster cluster = new EmbeddedCluster(directory, 3, new SettingSources())) {
            cluster.run(0, "put", "carts", "ann", "tea").assertSuccess();
            cluster.run(0, "put", "carts", "bob", "milk", "--strong").assertSuccess();

            assertThat(cluster.run(0, "compact", "n2").assertSuccess())
                    .matches("n2 has reclaimed .*\n");
            CliResult compactAll = cluster.run(1, "compact");
            assertThat(compactAll.assertSuccess().lines())
                    .map(line -> line.substring(0, 2))
                    .containsExactly("n1", "n2", "n3");

            cluster.run(0, "put", "carts", "eve", "salt", "--w", "3").assertSuccess();
            for (int node = 0; node < 3; node++) {
                cluster.kill(node);
                cluster.start(node);
            }
            assertThat(cluster.run(2, "get", "carts", "ann").assertSuccess()).startsWith("tea");
            assertThat(cluster.run(2, "get", "carts", "eve").assertSuccess()).startsWith("salt");
            assertThat(cluster.run(2, "get", "carts", "bob", "--strong").assertSuccess())
                    .startsWith("milk");
        }
    }

    @Test
    void statusShowsDiskUsageAndPartitionWarningAndCompactRejectsUnknownMember() throws Exception {
        try (EmbeddedCluster cluster = new EmbeddedCluster(directory, 2, new SettingSources())) {
            CliResult status = cluster.run(0, "status");
            assertThat(status.assertSuccess()).containsPattern("STORAGE +LIVE +RECLAIMABLE\nn1 ");
            assertThat(status.err()).contains("8 partitions are too few for 2 members");

            CliResult unknown = cluster.run(0, "compact", "n1", "n7");
            assertThat(unknown.status()).isEqualTo(1);
            assertThat(unknown.err()).contains("'n7'", "[n1, n2]");
            assertThat(unknown.out()).isEmpty();
        }
    }
}
