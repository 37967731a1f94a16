package coterie.cli.endtoend.cluster;

import static coterie.cli.testkit.PartitionableCluster.await;
import static org.assertj.core.api.Assertions.assertThat;

import coterie.cli.testkit.EmbeddedCluster;
import coterie.config.SettingSources;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Tests operator commands on a real cluster with permanently dead members. */
@Tag("long")
@Tag("end-to-end")
class DeadMembersTest {

    @TempDir private Path directory;

    @Test
    void twoDeadMembersAreRemovedTogether() throws Exception {
        try (EmbeddedCluster cluster =
                new EmbeddedCluster(directory, 5, new SettingSources()).awaitClusterId()) {
            for (int i = 0; i < 10; i++) {
                cluster.run(0, "put", "b", "k" + i, "v", "--w", "all").assertSuccess();
            }
            await(
                    "all five members are voters",
                    () ->
                            cluster
                                    .api(0)
                                    .getJson("/v1/cluster")
                                    .findValuesAsString("voter")
                                    .stream()
                                    .allMatch("true"::equals));
            cluster.kill(3);
            cluster.kill(4);

            await(
                    "both are unreachable",
                    () -> cluster.run(0, "remove", "n4", "n5", "--dry-run").status() == 0);
            await(
                    "a leader is elected",
                    () ->
                            cluster.run(0, "remove", "n4", "n5", "--wait")
                                    .err()
                                    .contains("remove n4, remove n5: done"));

            assertThat(cluster.api(0).getJson("/v1/cluster").path("members")).hasSize(3);
            for (int i = 0; i < 10; i++) {
                assertThat(cluster.run(0, "get", "b", "k" + i, "--r", "all").assertSuccess())
                        .isEqualTo("v");
            }
        }
    }

    @Test
    void aCopiedDirectoryWaitsForADeadMemberUntilTheOperatorTrustsIt() throws Exception {
        try (EmbeddedCluster cluster =
                new EmbeddedCluster(directory, 3, new SettingSources()).awaitClusterId()) {
            await(
                    "the key is written",
                    () -> cluster.run(0, "put", "b", "k", "v", "--strong").status() == 0);
            await(
                    "the cluster is safe",
                    () -> cluster.run(0, "status").assertSuccess().startsWith("health: safe"));
            cluster.kill(2);
            cluster.kill(0);
            Path lock = directory.resolve("n1/lock");
            Files.move(
                    Files.copy(lock, directory.resolve("copy")),
                    lock,
                    StandardCopyOption.REPLACE_EXISTING);
            cluster.start(0);

            await(
                    "status names the awaited member",
                    () ->
                            cluster.run(1, "status")
                                    .assertSuccess()
                                    .contains(
                                            "n1 runs on a copied data directory, and waits for n3 "));
            assertThat(cluster.run(0, "get", "b", "k", "--strong", "--timeout-ms", "300").status())
                    .isOne();

            assertThat(cluster.run(0, "trust", "n1").assertSuccess())
                    .contains("n1 no longer waits");
            await(
                    "the key is served",
                    () -> cluster.run(0, "get", "b", "k", "--strong").out().equals("v"));
        }
    }
}
