package coterie.cli.endtoend.cluster;

import static coterie.cli.testkit.PartitionableCluster.await;
import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import coterie.cli.api.ApiClient;
import coterie.cli.testkit.CliResult;
import coterie.cli.testkit.EmbeddedCluster;
import coterie.client.Codec;
import coterie.client.Coterie;
import coterie.client.Options;
import coterie.config.Setting;
import coterie.config.SettingSources;
import coterie.ring.NodeId;
import coterie.ring.await.Await;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.Set;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import tools.jackson.databind.JsonNode;

/** The API and the commands on two regions: n1 to n3 in home, and n4 to n6 in east. */
@Tag("ci")
class RegionsApiTest {
    private static final int HOME = 0;
    private static final int EAST = 3;

    @TempDir private static Path data;
    @AutoClose private static EmbeddedCluster cluster;

    @BeforeAll
    static void start() throws Exception {
        cluster =
                new EmbeddedCluster(
                        data.resolve("nodes"),
                        3,
                        2,
                        new SettingSources().flag(Setting.RING_LEASE, "3s"));
    }

    @AfterEach
    void heal() {
        cluster.localCluster().isolate(Set.of());
        await(
                "the cluster is healthy",
                () ->
                        cluster.api(EAST)
                                .getJson("/v1/cluster/safety")
                                .path("verdict")
                                .asString()
                                .equals("safe"));
        for (int node = 0; node < 6; node++) {
            ApiClient api = cluster.api(node);
            await(
                    "each node has a lease",
                    () ->
                            api.request(
                                                    "GET",
                                                    "/v1/kv/b/none",
                                                    Map.of("Coterie-Quorum", "strict"),
                                                    null)
                                            .status()
                                    == 404);
        }
    }

    private static List<String> texts(JsonNode array) {
        return array.valueStream().map(JsonNode::asString).toList();
    }

    @Test
    void eachRegionHasItsOwnListAndStrictRequestsUseBoth() {
        String target = "/v1/cluster/preference-list?bucket=b&key=k";
        List<String> home =
                texts(cluster.api(EAST).getJson(target + "&region=home").path("primaries"));
        List<String> east =
                texts(cluster.api(HOME).getJson(target + "&region=east").path("primaries"));

        assertThat(east).containsExactlyInAnyOrder("n4", "n5", "n6");
        assertThat(texts(cluster.api(EAST).getJson(target).path("primaries")))
                .containsExactly(home.get(0), east.get(0), home.get(1));
        assertThat(cluster.run(HOME, "ring", "--region", "east").assertSuccess())
                .contains("n4")
                .doesNotContain("n1");
        assertThat(cluster.run(HOME, "ring", "--region", "mars").err())
                .contains("'mars'", "[east, home]");
        assertThat(cluster.run(HOME, "status").assertSuccess())
                .containsPattern("n4 +active +yes .* east\n")
                .containsPattern("home +3 of 3 +\\d");
    }

    @Test
    void isolatedRegionServesLocalRequestsAndListingsButNoExport() {
        cluster.run(HOME, "bucket", "split", "--quorum=local").assertSuccess();
        cluster.run(HOME, "put", "split", "before", "v", "--w", "all", "--quorum", "strict")
                .assertSuccess();
        cluster.localCluster()
                .isolate(Set.of(new NodeId("n4"), new NodeId("n5"), new NodeId("n6")));
        await(
                "east has no lease",
                () ->
                        cluster.run(EAST, "get", "split", "before", "--quorum", "strict")
                                .err()
                                .contains("lease"));

        Coterie.of(cluster.url(EAST))
                .withTimeout(Await.LIMIT)
                .with(Options.DEFAULT.local())
                .bucket("split", Codec.BYTES, (first, _) -> first)
                .update("during", _ -> new byte[1])
                .join();

        assertThat(cluster.run(EAST + 1, "keys", "split").assertSuccess())
                .isEqualTo("before\nduring\n");
        assertThat(cluster.run(HOME, "keys", "split").assertSuccess()).isEqualTo("before\n");
        assertThat(
                        cluster.api(EAST)
                                .request(
                                        "GET",
                                        "/v1/kv/split",
                                        Map.of("Coterie-Quorum", "strict", "Coterie-R", "quorum"),
                                        null)
                                .status())
                .isEqualTo(503);

        assertThat(cluster.run(EAST, "export", "split").status()).isEqualTo(1);
        assertThat(cluster.run(HOME, "status").assertSuccess())
                .contains("health: degraded", "The region east is unreachable")
                .containsPattern("east +0 of 3")
                .containsPattern("home +3 of 3 .* (unknown|at least .*) +yes");
        assertThat(new String(cluster.api(HOME).get("/metrics").body(), UTF_8))
                .contains(
                        "coterie_region_reachable_members{region=\"east\"} 0.0",
                        "coterie_region_reachable_members{region=\"home\"} 3.0");
    }

    @Test
    void bucketCanBeLocalButASessionCannot() {
        cluster.api(EAST)
                .request(
                        "PUT",
                        "/v1/buckets/near",
                        Map.of(),
                        "{\"quorum\":\"local\"}".getBytes(UTF_8))
                .requireSuccess();

        assertThat(cluster.api(EAST).bucketProperties("near").path("quorum").asString())
                .isEqualTo("local");
        assertThat(cluster.run(EAST, "get", "near", "k", "--session", "--quorum", "local").err())
                .contains("Coterie-Quorum is 'local'");
    }

    @Test
    void ringChangesSelectARegionAndKeepItsSize() {
        assertThat(cluster.run(HOME, "leave", "--region", "east", "--dry-run").assertSuccess())
                .startsWith("leave n4, leave n5, leave n6 would be");
        assertThat(cluster.run(HOME, "leave", "n5").err())
                .contains("the region east would have 2 members");
        assertThat(cluster.run(HOME, "remove", "--region", "east").err())
                .contains("n4 is reachable");
        assertThat(cluster.run(HOME, "leave", "--region", "mars").err())
                .contains("no region 'mars'");
        assertThat(cluster.run(HOME, "leave", "n4", "--region", "east").status()).isEqualTo(2);
        assertThat(cluster.run(HOME, "leave").status()).isEqualTo(2);
        assertThat(cluster.api(HOME).status().change()).isNull();
    }

    @Test
    void verifyAndBackupsCoverBothRegions() {
        CliResult verified = cluster.run(HOME, "verify", "--checks=150", "--duration=1h");
        assertThat(verified.status()).as(verified.out()).isZero();

        cluster.run(EAST, "put", "saved", "k", "v", "--quorum", "local").assertSuccess();
        cluster.run(HOME, "backup-all", data.resolve("backup"), "--retry-delay", "100ms")
                .assertSuccess();
        cluster.run(
                        HOME,
                        "restore-all",
                        data.resolve("backup"),
                        "--bucket",
                        "saved",
                        "--as",
                        "copy")
                .assertSuccess();
        assertThat(cluster.run(EAST, "get", "copy", "k", "--quorum", "strict").assertSuccess())
                .startsWith("v");
    }
}
