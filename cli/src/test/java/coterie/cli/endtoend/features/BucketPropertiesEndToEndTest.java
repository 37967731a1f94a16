package coterie.cli.endtoend.features;

import static org.assertj.core.api.Assertions.assertThat;

import coterie.cli.testkit.CliResult;
import coterie.cli.testkit.EmbeddedCluster;
import coterie.client.Coterie;
import coterie.client.PropertyChanges;
import coterie.client.Replicas;
import coterie.client.Request;
import coterie.config.SettingSources;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.concurrent.CompletableFuture;
import java.util.stream.Stream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Bucket properties and typed input, through the commands and the Java client. */
@Tag("ci")
class BucketPropertiesEndToEndTest {

    @TempDir private Path directory;

    private EmbeddedCluster cluster(String name, int nodes) throws Exception {
        return new EmbeddedCluster(directory.resolve(name), nodes, new SettingSources());
    }

    @Test
    void concurrentChangesAllTakeEffectAndSurviveExportAndBackup() throws Exception {
        String expected =
                """
                {"n":2,"r":1,"w":"all","quorum":"strict","conflict":"siblings","ttl":"90m","overwrite":true}
                """;
        try (EmbeddedCluster source = cluster("source", 3);
                Coterie client = source.client()) {
            source.run(0, "bucket", "b", "--n=2", "--ttl=1h30m").assertSuccess();
            source.run(1, "put", "b", "k", "one").assertSuccess();
            source.run(2, "put", "b", "k", "two").assertSuccess();
            PropertyChanges none = PropertyChanges.NONE;
            Stream.of(none.r(1), none.w(Replicas.ALL), none.strict(), none.overwrite(true))
                    .map(changes -> client.updateProperties("b", changes))
                    .toList()
                    .forEach(CompletableFuture::join);
            for (int node = 0; node < 3; node++) {
                assertThat(source.run(node, "bucket", "b").assertSuccess()).isEqualTo(expected);
            }
            source.awaitSafe();
            source.run(0, "export-all", directory.resolve("import-all")).assertSuccess();
            source.run(0, "backup-all", directory.resolve("restore-all")).assertSuccess();

            source.kill(2);
            CliResult partial =
                    source.run(0, "bucket", "b", "--overwrite", "false", "--timeout-ms=30000");
            assertThat(partial.assertSuccess())
                    .contains("\"partial\":true")
                    .doesNotContain("overwrite");
            assertThat(partial.err()).contains("has not confirmed");
        }
        for (String command : new String[] {"import-all", "restore-all"}) {
            try (EmbeddedCluster target = cluster("of-" + command, 1);
                    Coterie client = target.client()) {
                target.run(0, command, directory.resolve(command)).assertSuccess();

                assertThat(client.blocking().properties("b") + "\n").isEqualTo(expected);
                assertThat(
                                client.send(Request.of("GET", "/v1/buckets/b"))
                                        .join()
                                        .header("Coterie-Earlier-N"))
                        .isNull();
                assertThat(target.run(0, "get", "b", "k").assertSuccess()).contains("one", "two");
            }
        }
    }

    @Test
    void clientSetsAndRemovesChangeFeedAndTtl() throws Exception {
        try (EmbeddedCluster cluster = cluster("one", 1);
                Coterie client = cluster.client()) {
            PropertyChanges none = PropertyChanges.NONE;
            PropertyChanges both = none.ttl(Duration.ofHours(1)).changeFeed(Duration.ofHours(2));

            assertThat(client.updateProperties("b", both).join().toString())
                    .contains("\"ttl\":\"1h\"", "\"changes\":\"2h\"");
            assertThat(client.updateProperties("b", none.withoutTtl()).join().toString())
                    .contains("changes")
                    .doesNotContain("ttl");
            assertThat(client.updateProperties("b", none.withoutChangeFeed()).join().toString())
                    .doesNotContain("changes");
        }
    }

    @Test
    void typedInputWorksOrIsNamed() throws Exception {
        try (EmbeddedCluster cluster = cluster("one", 1);
                Coterie client = cluster.client()) {
            cluster.run(0, "put", "b", "k", "v", "--w=QUORUM", "--quorum=Strict", "--ttl=None")
                    .assertSuccess();
            Path file = Files.writeString(directory.resolve("typed.csv"), "name,id\nAnn, 7\n");
            assertThat(cluster.run(0, "import", "b", file, "--key-field=id").err())
                    .contains("line 2 has the key ' 7'");

            client.lock("held", "ann", Duration.ofHours(1)).join();
            assertThat(
                            Stream.of(
                                    cluster.run(0, "get", "b", "k", "--wait=100ms", "--changed"),
                                    cluster.run(0, "get", "b", "missing", "--wait=100ms"),
                                    cluster.run(0, "lock", "held", "--wait=100ms", "true")))
                    .allSatisfy(result ->
                            assertThat(result.err()).contains("the wait of 100ms ran out"));
        }
    }

    @Test
    void aChangeOfNWarnsIfFixedQuorumsNoLongerOverlap(@TempDir Path data) throws Exception {
        try (EmbeddedCluster cluster =
                new EmbeddedCluster(data, 1, new SettingSources()).awaitClusterId()) {
            assertThat(cluster.run(0, "bucket", "b", "--n=4").err()).isEmpty();
            assertThat(cluster.run(0, "bucket", "b", "--r=2", "--w=2").err()).isEmpty();
            assertThat(cluster.run(0, "bucket", "b", "--n=3").err()).isEmpty();
            assertThat(cluster.run(0, "bucket", "b", "--n=4").err()).contains("can be stale");
        }
    }
}
