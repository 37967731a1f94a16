package coterie.cli.endtoend.clients;

import static org.assertj.core.api.Assertions.assertThat;

import coterie.cli.api.ApiClient;
import coterie.cli.testkit.PartitionableCluster;
import coterie.ring.await.Await;
import java.nio.file.Path;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Twelve threads of the three clients resend their writes while real nodes fail. */
@Tag("long")
@Tag("end-to-end")
class ResentWritesTest {

    @Test
    void noValueReturnsOrIsDoubledAfterASilentPartitionAFreezeAndAKill(@TempDir Path directory)
            throws Exception {
        try (PartitionableCluster cluster = new PartitionableCluster(directory, 3);
                OwnKeysLoad load = new OwnKeysLoad(directory, cluster)) {
            cluster.startAll();
            awaitHealthy(cluster);
            load.start(4);

            // Each partition catches at most a few writes of each worker.
            for (int round = 0; round < 2; round++) {
                cluster.silenceFirstNodes(1);
                load.awaitProgress();
                cluster.heal();
                awaitHealthy(cluster);
                load.awaitProgress();
            }
            cluster.process(1).pause();
            load.awaitProgress();
            cluster.process(1).resume();
            awaitHealthy(cluster);
            load.awaitProgress();
            cluster.kill(2);
            load.awaitProgress();
            cluster.start(2);
            awaitHealthy(cluster);

            assertThat(load.stop().entrySet())
                    .filteredOn(stored ->
                            !stored.getValue().equals(OwnKeysLoad.expectedValues(stored.getKey())))
                    .isEmpty();
        }
    }

    private static void awaitHealthy(PartitionableCluster cluster) {
        for (int node = 0; node < 3; node++) {
            ApiClient api = cluster.client(node);
            Await.until(
                    "the node is healthy, and reaches all members",
                    () ->
                            "healthy".equals(api.get("/health/ready").header("Coterie-Health"))
                                    && api.status().members().stream()
                                            .allMatch(member -> member.reachable()));
        }
    }
}
