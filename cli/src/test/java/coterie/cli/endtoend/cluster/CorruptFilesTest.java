package coterie.cli.endtoend.cluster;

import static coterie.cli.testkit.PartitionableCluster.await;
import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import coterie.cli.testkit.EmbeddedCluster;
import coterie.config.SettingSources;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.channels.FileChannel;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.util.List;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** How real nodes recover from corrupt and unusable files. */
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

    /** Corrupts the first page's header, and every occurrence of the given texts. */
    private void flipBits(String shard, String... texts) throws IOException {
        Path file = directory.resolve(shard).resolve("data.mdb");
        String bytes = "x" + Files.readString(file, StandardCharsets.ISO_8859_1).substring(1);
        for (String text : texts) {
            bytes = bytes.replace(text, "?" + text.substring(1));
        }
        Files.writeString(file, bytes, StandardCharsets.ISO_8859_1);
    }

    private static void awaitTea(EmbeddedCluster cluster, int node, Object... command) {
        await("the value is served", () -> cluster.run(node, command).out().startsWith("tea"));
    }

    @Test
    void aSingleNodeSalvagesItsOrdinaryAndStrongKeys() throws Exception {
        try (EmbeddedCluster cluster = start(1)) {
            cluster.run(0, "put", "b", "k", "tea", "--strong").assertSuccess();
            cluster.run(0, "scrub").assertSuccess();
            cluster.stop(0);
            flipBits("n1/shard-0");
            flipBits("n1/shard-1");
            cluster.start(0);

            awaitTea(cluster, 0, "get", "b", "k");
            awaitTea(cluster, 0, "get", "b", "k", "--strong");
        }
    }

    @Test
    void theClusterIsNotSafeUntilTheCorruptRowsOfASalvageAreRepaired() throws Exception {
        try (EmbeddedCluster cluster = start(3)) {
            String value = "a-value-that-occurs-nowhere-else";
            cluster.run(0, "put", "b", "other", value, "--w", "all").assertSuccess();
            cluster.stop(2);
            flipBits("n3/shard-0", value);
            flipBits("n3/shard-1", value);
            cluster.start(2);
            cluster.awaitSafe();

            assertThat(cluster.api(2).getJson("/v1/node/scrub").path("passes").asInt())
                    .isPositive();
            assertThat(cluster.api(0).get("/v1/kv/b/other?replica=n3").body())
                    .asString()
                    .isEqualTo(value);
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
    void aNodeServesWhileItsSalvageFailsAndRetriesIt() throws Exception {
        try (EmbeddedCluster cluster = start(3)) {
            cluster.stop(2);
            corrupt("n3/shard-0/data.mdb");
            Path obstacle = Files.createDirectory(directory.resolve("n3/shard-0/log-99"));
            cluster.start(2);

            awaitTea(cluster, 2, "get", "b", "k");
            await(
                    "status names the cause",
                    () ->
                            cluster.run(0, "status")
                                    .out()
                                    .matches(
                                            "(?s).*n3 has a corrupt shard-0/data.mdb: .*log-99.*"));
            assertThat(metrics(cluster)).contains("coterie_storage_corrupt_shards 1.0");
            assertThat(cluster.run(0, "scrub", "n3", "--repair-timeout=100ms").status())
                    .isEqualTo(1);

            Files.delete(obstacle);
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
