package coterie.cli.endtoend.features;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import coterie.cli.testkit.CliResult;
import coterie.cli.testkit.EmbeddedCluster;
import coterie.client.BlockingBucket;
import coterie.client.BlockingStrongBucket;
import coterie.client.Bucket;
import coterie.client.Codec;
import coterie.client.Coterie;
import coterie.client.Versioned;
import coterie.config.SettingSources;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.stream.Stream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Expiry through the Java client, the commands, exports and backups, on real nodes. */
@Tag("ci")
class ExpiryEndToEndTest {
    private static final Instant FUTURE = Instant.parse("2100-01-01T00:00:00Z");
    private static final Duration HOUR = Duration.ofHours(1);

    @TempDir private Path directory;

    private EmbeddedCluster cluster(String name, int nodes) throws Exception {
        return new EmbeddedCluster(directory.resolve(name), nodes, new SettingSources());
    }

    @Test
    void theClientWritesReadsAndTouchesExpiries() throws Exception {
        try (EmbeddedCluster cluster = cluster("a", 3);
                Coterie client = cluster.client()) {
            assertThat(
                            cluster.api(2)
                                    .request(
                                            "PUT",
                                            "/v1/kv/b/first",
                                            Map.of("Coterie-TTL", "1h"),
                                            new byte[1])
                                    .status())
                    .as("a ready node has cluster time")
                    .isEqualTo(204);
            BlockingBucket<String> bucket =
                    client.bucket("b", Codec.TEXT, (sibling, _) -> sibling).blocking();
            Versioned<String> written = bucket.expiring(HOUR).add("k", "v");
            Instant first = bucket.expiresAt("k").orElseThrow();
            assertThat(first).isAfter(Instant.now().plus(HOUR.dividedBy(2)));
            assertThat(bucket.get("k")).isEqualTo(written);
            assertThat(bucket.touch("k", HOUR.multipliedBy(2)))
                    .isEqualTo(bucket.expiresAt("k"))
                    .isNotEqualTo(Optional.of(first));
            assertThat(bucket.touch("missing", HOUR)).isEmpty();
            bucket.expiringAt(FUTURE).add("k", "v");
            assertThat(bucket.expiresAt("k")).contains(FUTURE);
            bucket.expiringAt(Instant.EPOCH).put(bucket.get("k"), "gone");
            assertThat(bucket.get("k").value()).isEmpty();

            Bucket<String> longLived = bucket.expiringAt(FUTURE).async();
            client.batch().add(longLived, "x", "v").sendOrFail().join();
            assertThat(bucket.expiresAt("x")).contains(FUTURE);

            BlockingStrongBucket<String> strong = client.strongBucket("b", Codec.TEXT).blocking();
            assertThat(strong.expiring(HOUR).put("k", "v")).isEqualTo(strong.get("k"));
            assertThat(strong.touch("k", HOUR)).isPresent().isEqualTo(strong.expiresAt("k"));
            client.transact(
                            List.of(strong.key("k"), strong.key("gone")),
                            tx -> {
                                tx.put(strong.expiringAt(FUTURE).key("k"), "w");
                                tx.put(strong.expiringAt(Instant.EPOCH).key("gone"), "w");
                            })
                    .join();
            assertThat(strong.expiresAt("k")).contains(FUTURE);
            assertThat(strong.get("gone").value()).isEmpty();
        }
    }

    @Test
    void exportsKeepExpiriesAndOmitExpiredValues() throws Exception {
        Path backup = directory.resolve("backup.zip");
        try (EmbeddedCluster source = cluster("a", 1)) {
            source.api(0)
                    .request("PUT", "/v1/buckets/b", Map.of(), "{\"ttl\":\"1h\"}".getBytes(UTF_8))
                    .requireSuccess();
            for (List<String> kind : List.of(List.<String>of(), List.of("--strong"))) {
                for (String command :
                        List.of(
                                "put b never v --ttl=none",
                                "put b later v",
                                "touch b later --expires=" + FUTURE,
                                "put b gone v --expires=2000-01-01T00:00:00Z")) {
                    source.run(
                                    0,
                                    Stream.concat(Stream.of(command.split(" ", -1)), kind.stream())
                                            .toArray())
                            .assertSuccess();
                }
            }
            source.run(0, "export-all", directory.resolve("live")).assertSuccess();
            source.run(0, "backup", backup).assertSuccess();
        }
        CliResult.run(
                        "export-all",
                        directory.resolve("offline").toString(),
                        "--from-backups",
                        backup.toString())
                .assertSuccess();

        for (String export : List.of("live", "offline")) {
            try (EmbeddedCluster target = cluster("of-" + export, 1)) {
                target.run(0, "import-all", directory.resolve(export)).assertSuccess();
                assertThat(target.run(0, "buckets").assertSuccess()).contains("TTL", "1h");
                for (String space : List.of("/v1/kv/b/", "/v1/strong/b/")) {
                    assertThat(target.api(0).get(space + "never").requireSuccess().expires())
                            .isNull();
                    assertThat(Instant.parse(target.api(0).get(space + "later").expires()))
                            .isEqualTo(FUTURE);
                    assertThat(target.api(0).get(space + "gone").status()).isEqualTo(404);
                    assertThat(target.api(0).get(space + "gone").context()).isNull();
                }
            }
        }
    }
}
