package coterie.cli.endtoend.cluster;

import static coterie.cli.testkit.PartitionableCluster.await;
import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import coterie.cli.testkit.EmbeddedCluster;
import coterie.cli.testkit.NodeUnderTest;
import coterie.cli.testkit.PartitionableCluster;
import coterie.config.SettingSources;
import coterie.replication.repair.CorruptShardRule;
import coterie.ring.ports.TestPorts;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.channels.FileChannel;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** The cases in which a node cannot simply refill what is corrupt, and their remedies. */
@Tag("ci")
class CorruptFilesTest {

    private static final String GARBAGE = "garbage ".repeat(2_048);

    @TempDir private Path directory;

    private EmbeddedCluster start(int nodes) throws Exception {
        EmbeddedCluster cluster =
                new EmbeddedCluster(directory, nodes, new SettingSources()).awaitClusterId();
        cluster.run(0, "put", "b", "k", "tea", "--w", "all").assertSuccess();
        if (nodes > 1) {
            cluster.awaitSafe();
        }
        return cluster;
    }

    private Path corrupt(String file) throws IOException {
        return Files.writeString(directory.resolve(file), GARBAGE);
    }

    private void moveAway(String file) throws IOException {
        Files.move(directory.resolve(file), directory.resolve(file.replace('/', '-')));
    }

    @Test
    void aSingleNodeExitsAndItsRemedyWorks() throws Exception {
        try (EmbeddedCluster cluster = start(1)) {
            cluster.run(0, "put", "b", "k", "tea", "--strong").assertSuccess();
            cluster.stop(0);
            Path file = corrupt("n1/shard-0/data.mdb");
            try (NodeUnderTest dev =
                    NodeUnderTest.start(
                            directory,
                            "dev",
                            "--nodes=1",
                            "--http-port=" + TestPorts.next(3).getFirst(),
                            "--data=" + directory)) {
                assertThat(dev.exitStatus()).isEqualTo(1);
                assertThat(dev.stderr())
                        .contains(
                                file + " is corrupt", "only copy", "coterie.lives", "accept-loss");
            }
            assertThat(file).hasContent(GARBAGE);

            moveAway("n1/shard-0");
            moveAway("n1/coterie.lives");
            cluster.start(0);

            cluster.run(0, "put", "b", "new", "milk").assertSuccess();
            await(
                    "the loss is reported",
                    () -> cluster.run(0, "status").out().contains("accept-loss"));
            cluster.run(0, "accept-loss", "--epoch", cluster.api(0).status().epoch())
                    .assertSuccess();
            await(
                    "strong keys are served",
                    () -> cluster.run(0, "put", "b", "k", "milk", "--strong").status() == 0);
        }
    }

    @Test
    void twoCorruptNodesBothExitAndTheirRemedyWorks() throws Exception {
        try (PartitionableCluster cluster = new PartitionableCluster(directory, 3).startAll()) {
            cluster.client(0)
                    .request("PUT", "/v1/kv/b/k", Map.of("Coterie-W", "all"), new byte[1])
                    .requireSuccess();
            for (int node : List.of(1, 2)) {
                cluster.kill(node);
                Files.writeString(cluster.dataDirectory(node).resolve("shard-0/data.mdb"), GARBAGE);
            }
            cluster.launch(1);
            cluster.launch(2);

            for (int node : List.of(1, 2)) {
                Path shard = cluster.dataDirectory(node).resolve("shard-0");
                assertThat(cluster.process(node).exitStatus()).isEqualTo(1);
                assertThat(cluster.process(node).stderr())
                        .contains("has a corrupt shard too", "move " + shard);
                Files.move(shard, directory.resolve("moved-" + node));
            }
            cluster.start(1);
            cluster.start(2);
            await(
                    "n3 is refilled",
                    () ->
                            cluster.client(0)
                                            .request("GET", "/v1/kv/b/k?replica=n3", Map.of(), null)
                                            .status()
                                    == 200);
        }
    }

    @Test
    void theScrubCommandFollowsANodeThatRestartsWithinItsProcess() throws Exception {
        try (EmbeddedCluster cluster = start(3)) {
            String key = "a-key-that-occurs-nowhere-else";
            cluster.run(0, "put", "b", key, "milk", "--w", "all").assertSuccess();
            cluster.stop(2);
            cluster.start(2);
            cluster.awaitSafe();
            for (String shard : List.of("n3/shard-0", "n3/shard-1")) {
                Path file = directory.resolve(shard).resolve("data.mdb");
                String bytes = Files.readString(file, StandardCharsets.ISO_8859_1);
                try (FileChannel channel = FileChannel.open(file, StandardOpenOption.WRITE)) {
                    for (int at = bytes.indexOf(key); at >= 0; at = bytes.indexOf(key, at + 1)) {
                        channel.write(ByteBuffer.wrap(new byte[] {'c'}), at);
                    }
                }
            }

            assertThat(cluster.run(0, "scrub", "n3").assertSuccess()).contains("n3 is whole");
            assertThat(directory.resolve("n3")).isDirectoryContaining("glob:**/corrupt-shard-*");
            assertThat(cluster.api(0).get("/v1/kv/b/" + key + "?replica=n3").body())
                    .asString()
                    .isEqualTo("milk");
        }
    }

    @Test
    void aWriteWithOneReplicaStopsTheNode() throws Exception {
        try (EmbeddedCluster cluster = start(3)) {
            for (int key = 0; key < 64; key++) {
                cluster.api(0)
                        .request("PUT", "/v1/kv/b/" + key, Map.of("Coterie-N", "1"), new byte[1])
                        .requireSuccess();
            }
            cluster.stop(2);
            corrupt("n3/shard-0/data.mdb");
            corrupt("n3/shard-1/data.mdb");

            assertThatThrownBy(() -> cluster.start(2)).hasMessageContaining("written with N = 1");
        }
    }

    @Test
    void aNodeServesWhileItWaitsForAPeerAndThenRefillsItsShard() throws Exception {
        try (EmbeddedCluster cluster = start(3)) {
            cluster.stop(1);
            cluster.stop(2);
            corrupt("n3/shard-0/data.mdb");
            cluster.start(2);

            assertThat(cluster.run(2, "get", "b", "k", "--r", "1").assertSuccess())
                    .startsWith("tea");
            assertThat(cluster.run(0, "status").out())
                    .contains("n3 has a corrupt shard-0/data.mdb: ", "waits for n2");
            assertThat(metrics(cluster)).contains("coterie_storage_corrupt_shards 1.0");
            assertThat(cluster.run(0, "scrub", "n3", "--repair-timeout=100ms").status())
                    .isEqualTo(1);

            cluster.start(1);
            cluster.awaitSafe();

            assertThat(directory.resolve("n3/corrupt-shard-0-1/data.mdb")).hasContent(GARBAGE);
            assertThat(cluster.run(0, "status").out()).contains("corrupt-shard-0-1");
            assertThat(metrics(cluster)).contains("coterie_storage_set_aside_shards 1.0");
            moveAway("n3/corrupt-shard-0-1");
            await("the alert ends", () -> metrics(cluster).contains("set_aside_shards 0.0"));
        }
    }

    private static String metrics(EmbeddedCluster cluster) {
        return new String(cluster.api(2).get("/metrics").body(), UTF_8);
    }

    @Test
    void aDiskThatKeepsFailingStopsTheNode() throws Exception {
        try (EmbeddedCluster cluster = start(3)) {
            for (int i = 0; i < CorruptShardRule.MAX_SET_ASIDE_COPIES; i++) {
                cluster.stop(2);
                corrupt("n3/shard-1/data.mdb");
                cluster.start(2);
            }
            cluster.stop(2);
            corrupt("n3/shard-1/data.mdb");

            assertThatThrownBy(() -> cluster.start(2)).hasMessageContaining("replace the disk");
        }
    }

    @Test
    void theOnlyCopyOfTheClusterMetadataIsNotReplacedSilently() throws Exception {
        try (EmbeddedCluster cluster = start(1)) {
            cluster.stop(0);
            Path file = corrupt("n1/coterie.agreement");
            assertThatThrownBy(() -> cluster.start(0))
                    .hasMessageContainingAll(file + " is corrupt", "restore a backup");

            moveAway("n1/coterie.agreement");
            cluster.start(0);
            assertThat(cluster.run(0, "get", "b", "k").assertSuccess()).startsWith("tea");
        }
    }

    @Test
    void smallFilesAreWrittenAgainAndCorruptMetadataIsKept() throws Exception {
        try (EmbeddedCluster cluster = start(3)) {
            cluster.stop(2);
            for (String name : List.of("agreement", "lives", "address", "collected")) {
                corrupt("n3/coterie." + name);
            }
            cluster.start(2);
            cluster.awaitSafe();

            assertThat(directory.resolve("n3/coterie.agreement.corrupt-1")).hasContent(GARBAGE);
        }
    }
}
