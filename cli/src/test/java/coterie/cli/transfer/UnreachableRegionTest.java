package coterie.cli.transfer;

import static coterie.cli.testkit.PartitionableCluster.await;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import coterie.cli.api.ApiClient;
import coterie.cli.api.Regions;
import coterie.cli.testkit.CliResult;
import coterie.cli.testkit.EmbeddedCluster;
import coterie.cli.testkit.TestTables;
import coterie.client.Codec;
import coterie.client.Coterie;
import coterie.client.Options;
import coterie.client.Range;
import coterie.config.Setting;
import coterie.config.SettingSources;
import coterie.ring.NodeId;
import coterie.ring.await.Await;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Set;
import java.util.stream.Stream;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** The commands for all keys, while each of two regions has a key that the other lacks. */
@Tag("ci")
class UnreachableRegionTest {
    private static final int HOME = 0;
    private static final int EAST = 3;

    @TempDir private static Path data;
    @AutoClose private static EmbeddedCluster cluster;
    private static List<CliResult> oneRegionWhileConnected;

    @BeforeAll
    static void cutTheLink() throws Exception {
        cluster =
                new EmbeddedCluster(
                        data.resolve("nodes"),
                        3,
                        2,
                        new SettingSources().flag(Setting.RING_LEASE, "3s"));
        for (String bucket : List.of("orders@", "empty")) {
            cluster.run(HOME, "bucket", bucket, "--quorum=local").assertSuccess();
        }
        cluster.awaitSafe();

        cluster.run(EAST, "put", "--strong", "stock", "k", "v").assertSuccess();
        TestTables.create(cluster.api(EAST), "items", 2);
        oneRegionWhileConnected =
                Stream.of("local", "sloppy")
                        .map(kind -> cluster.run(HOME, "export", "orders@", "--quorum=" + kind))
                        .toList();
        cluster.localCluster()
                .isolate(Set.of(new NodeId("n4"), new NodeId("n5"), new NodeId("n6")));
        for (int node : List.of(HOME, EAST)) {
            ApiClient api = cluster.api(node);
            await(
                    "the other region is unreachable",
                    () -> !new Regions(api.status()).unreachable().isEmpty());
            cluster.run(node, "put", "orders@", "a/" + node, "v", "--quorum=local").assertSuccess();
        }
        await(
                "east has no lease",
                () ->
                        cluster.run(EAST, "get", "b", "k", "--quorum=strict")
                                .err()
                                .contains("lease"));
        await(
                "home has a lease",
                () -> cluster.run(HOME, "get", "--strong", "stock", "k").status() == 0);
    }

    private static String otherRegion(int node) {
        return node == HOME ? "east" : "home";
    }

    @Test
    void anExportThatSkipsAReachableRegionNeedsConsent() {
        assertThat(oneRegionWhileConnected)
                .hasSize(2)
                .allSatisfy(export -> {
                    assertThat(export.err()).contains("only this region", "--allow-missing");
                    assertThat(export.status()).isEqualTo(1);
                });
    }

    @ParameterizedTest
    @ValueSource(ints = {HOME, EAST})
    void anExportHasItsOwnRegionAndNamesTheOther(int node) {
        CliResult export = cluster.run(node, "export", "orders@", "--timeout-ms=2000");

        assertThat(export.out()).contains("\"a/" + node);
        assertThat(export.err()).contains("lacks the recent writes of " + otherRegion(node));
        assertThat(export.status()).isEqualTo(1);
        assertThat(
                        cluster.run(
                                        node,
                                        "export",
                                        "orders@",
                                        "--timeout-ms=2000",
                                        "--allow-missing")
                                .assertSuccess())
                .contains("\"a/" + node);
    }

    @ParameterizedTest
    @ValueSource(ints = {HOME, EAST})
    void exportAllSavesWhatItsRegionCanRead(int node) throws IOException {
        Path dump = data.resolve("dump" + node);
        assertThat(cluster.run(node, "export-all", dump).err())
                .contains("all of " + otherRegion(node), "--allow-missing");

        CliResult export = cluster.run(node, "export-all", dump, "--allow-missing");

        assertThat(export.status()).as(export.err()).isEqualTo(1);
        assertThat(dump.resolve("1-orders%40.jsonl"))
                .as(export.err())
                .content()
                .contains("\"a/" + node);
        String omitted = Files.readString(dump.resolve("omitted.txt"));
        assertThat(omitted).contains("missing-region " + otherRegion(node));
        if (node == HOME) {
            assertThat(dump.resolve("2-stock.jsonl")).content().hasLineCount(1);
            assertThat(dump.resolve("tables/3-items.jsonl")).content().hasLineCount(2);
        } else {
            assertThat(omitted).contains("unlisted-tables");
            // East knows the bucket only if the write reached it before the link failed.
            assertThat(omitted.contains("strong-bucket stock"))
                    .isEqualTo(Files.exists(dump.resolve("2-stock.jsonl")));
        }
    }

    @Test
    void theYoungerRegionCanAlsoExportFromItsNodeBackups() {
        Path dump = data.resolve("merged");
        List<Object> command =
                new ArrayList<>(List.of("export-all", dump, "--allow-missing", "--from-backups"));
        for (int node = EAST; node < EAST + 3; node++) {
            command.add(data.resolve(node + ".zip"));
            cluster.run(node, "backup", command.getLast()).assertSuccess();
        }

        CliResult export = cluster.run(EAST, command.toArray());

        assertThat(export.err()).contains("partitions that may lack strong keys");
        assertThat(dump).isDirectoryRecursivelyContaining("glob:**-orders*.jsonl");
    }

    @ParameterizedTest
    @ValueSource(strings = {"keys orders@", "keys orders@ --values --prefix=a/", "buckets"})
    void listingsSucceedWithAWarning(String command) {
        for (int node : List.of(HOME, EAST)) {
            CliResult result = cluster.run(node, (Object[]) command.split(" "));
            result.assertSuccess();
            assertThat(result.err())
                    .contains("the region " + otherRegion(node) + " is unreachable");
        }
    }

    @Test
    void strictListingIsCompleteOrFails() {
        cluster.run(HOME, "keys", "strict").assertSuccess();
        assertThat(cluster.run(EAST, "keys", "strict").status()).isOne();
    }

    @Test
    void aDropFailsUnlessItIsLimitedToTheRegion() {
        CliResult drop = cluster.run(HOME, "drop", "empty", "--yes");

        assertThat(drop.err()).contains("exist only in east remain");
        assertThat(drop.status()).isEqualTo(1);
        cluster.run(HOME, "drop", "empty", "--prefix=a", "--yes", "--quorum=local").assertSuccess();
    }

    @Test
    void theJavaClientReportsTheRegion() {
        try (Coterie client =
                Coterie.builder(cluster.url(EAST))
                        .timeout(Await.LIMIT)
                        .directRouting(false)
                        .build()) {
            var orders = client.bucket("orders@", Codec.BYTES, (first, _) -> first);
            var local =
                    client.with(Options.DEFAULT.local())
                            .bucket("orders@", Codec.BYTES, (first, _) -> first);
            local.update("b/1", _ -> new byte[1]).join();

            assertThatThrownBy(() -> orders.deleteByPrefix("b/").join())
                    .hasMessageContainingAll("partial: ", "home", "deleted keys: 1");
            assertThat(local.deleteByPrefix("b/").join()).isZero();
            assertThat(orders.keys("", null).join().missingRegions()).containsExactly("home");
            assertThat(orders.range(Range.prefix("a/")).join().missingRegions())
                    .containsExactly("home");
            assertThat(orders.blocking().keys("")).containsExactly("a/" + EAST);
        }
    }
}
