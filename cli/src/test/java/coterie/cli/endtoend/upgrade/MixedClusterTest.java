package coterie.cli.endtoend.upgrade;

import static coterie.cli.testkit.PartitionableCluster.await;
import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.assertj.core.api.Assertions.linesOf;

import com.fasterxml.jackson.databind.JsonNode;
import coterie.cli.api.ApiClient;
import coterie.cli.endtoend.clients.OwnKeysLoad;
import coterie.cli.endtoend.features.FeedEndToEndTest;
import coterie.cli.testkit.CliResult;
import coterie.cli.testkit.NodeUnderTest;
import coterie.cli.testkit.PartitionableCluster;
import coterie.cli.testkit.Resends;
import coterie.cli.testkit.TestTables;
import coterie.cli.testkit.VerifyLoad;
import coterie.client.Coterie;
import coterie.replication.membership.metadata.ClusterVersion;
import coterie.verify.Canary;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.function.ToIntFunction;
import java.util.function.UnaryOperator;
import java.util.stream.IntStream;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Nodes of a released version and of this build in one cluster, as during a rolling upgrade. */
@Tag("long")
@Tag("upgrades")
class MixedClusterTest {

    private final HttpClient http = HttpClient.newHttpClient();
    private final SortedMap<String, String> written = new TreeMap<>();

    @TempDir private Path directory;

    @Test
    void version010IsUpgradedNodeByNodeAndCanBeRolledBackUntilTheUpgradeIsFinal() throws Exception {
        String releasedClassPath =
                ReleasedBuild.classPath("0.1.0", "benchmarks/target/launcher/lib");
        try (PartitionableCluster cluster =
                new PartitionableCluster(directory, 3, 4, "--anti-entropy.interval=30s")) {
            cluster.setClassPath(0, releasedClassPath);
            cluster.setClassPath(1, releasedClassPath);
            cluster.setFlags(2, "--upgrade.hold");
            cluster.startAll();
            try (VerifyLoad load = startLoad(cluster, false)) {
                writeThroughAll(cluster, "together", 0, 1, 2);
                assertNewFeaturesAreDisabled(cluster);
                assertAllKeysReadableAt(cluster, 0, 1, 2);
                assertThat(cluster.join(3, 0).nextLine()).startsWith("ready ");
                await("n4 is active", () -> activeMembers(cluster, 2) == 4);
                writeThroughAll(cluster, "joined", 0, 1, 2, 3);

                restart(cluster, load, 0, null);
                restart(cluster, load, 1, null);
                assertNewFeaturesAreDisabled(cluster);
                restart(cluster, load, 1, releasedClassPath);
                assertAllKeysReadableAt(cluster, 0, 1, 2, 3);

                cluster.setFlags(2);
                restart(cluster, load, 2, null);
                assertNewFeaturesAreDisabled(cluster);
                restart(cluster, load, 1, null);
                await(
                        "strong keys are available",
                        () -> cluster.client(1).get("/v1/strong/b/k").status() == 404);
                assertAllKeysReadableAt(cluster, 0, 1, 2, 3);
                System.out.println(load.stopAndAssertPassed());
            }
            assertOldVersionCannotStart(cluster, releasedClassPath, "newer than this program");
        }
    }

    /** The load includes strong keys, which 0.2.0 has. */
    @Test
    void version020IsUpgradedNodeByNodeAndCanBeRolledBack() throws Exception {
        String releasedClassPath =
                ReleasedBuild.classPath("0.2.0", "benchmarks/target/launcher/node");
        try (PartitionableCluster cluster =
                new PartitionableCluster(directory, 3, 4, "--anti-entropy.interval=30s")) {
            for (int node = 0; node < 3; node++) {
                cluster.setClassPath(node, releasedClassPath);
            }
            cluster.startAll();
            await(
                    "strong keys are available",
                    () -> cluster.client(0).get("/v1/strong/b/k").status() == 404);
            try (VerifyLoad load = startLoad(cluster, true)) {
                writeThroughAll(cluster, "released", 0, 1, 2);
                assertThat(cluster.join(3, 0).nextLine()).startsWith("ready ");
                await("n4 is active", () -> activeMembers(cluster, 2) == 4);
                assertThat(version(cluster, 0)).isNotEqualTo(version(cluster, 3));
                assertImportAndExportAgree(cluster, 0, 3);
                writeThroughAll(cluster, "joined", 0, 1, 2, 3);

                restart(cluster, load, 0, null);
                restart(cluster, load, 1, null);
                restart(cluster, load, 1, releasedClassPath);
                assertAllKeysReadableAt(cluster, 0, 1, 2, 3);
                assertThat(
                                CliResult.run(
                                                "set",
                                                "n1",
                                                "n2",
                                                "--weight=2",
                                                "--url",
                                                cluster.url(0))
                                        .err())
                        .contains("not-ready", "every remaining member");
                assertNewWriteTypesAreRejected(cluster);
                assertThat(FeedEndToEndTest.enableFeed(cluster.client(0), "expiring"))
                        .isEqualTo(503);
                assertThat(cluster.client(0).get("/v1/kv/expiring/k?wait=1s").status())
                        .isEqualTo(503);

                cluster.setFlags(2, "--upgrade.hold");
                restart(cluster, load, 2, null);
                restart(cluster, load, 1, null);
                assertThat(putExpiring(cluster, 1)).isEqualTo(503);
                cluster.setFlags(2);
                restart(cluster, load, 2, null);
                await("expiry is available", () -> putExpiring(cluster, 1) == 204);
                await("maps are available", () -> incrementAndGetStderr(cluster).isEmpty());
                TestTables.create(cluster.client(1), "table", 3);
                assertThat(TestTables.countItems(cluster.client(0), "table")).isEqualTo(3);
                await(
                        "the value has expired",
                        () -> cluster.client(0).get("/v1/kv/expiring/k").status() == 404);
                assertFeedListsOlderKeys(cluster);
                assertThat(version(cluster, 1)).isEqualTo(version(cluster, 3));
                assertNoRestoreWasDetected(cluster);
                assertAllKeysReadableAt(cluster, 0, 1, 2, 3);
                System.out.println(load.stopAndAssertPassed());
            }
            assertOldVersionCannotStart(cluster, releasedClassPath, "newer than this program");
        }
    }

    private static void assertFeedListsOlderKeys(PartitionableCluster cluster) {
        assertThat(FeedEndToEndTest.enableFeed(cluster.client(0), "canary")).isEqualTo(200);
        await(
                "the feed lists keys from before the upgrade",
                () ->
                        new String(
                                        cluster.client(0).get("/v1/changes/canary?limit=1").body(),
                                        UTF_8)
                                .contains("siblings"));
    }

    @Test
    void version020FollowsATokenRotationAndWritesNothingForIfMatchAny() throws Exception {
        String releasedClassPath =
                ReleasedBuild.classPath("0.2.0", "benchmarks/target/launcher/node");
        try (PartitionableCluster cluster = new PartitionableCluster(directory, 3, 3)) {
            cluster.setClassPath(0, releasedClassPath);
            cluster.setClassPath(1, releasedClassPath);
            cluster.startAll();
            ApiClient api = cluster.client(2);
            Set<Integer> statuses = new TreeSet<>();
            for (int i = 0; i < 30; i++) {
                String key = "/v1/strong/b/" + i;
                await(
                        "the write succeeds",
                        () -> api.request("PUT", key, Map.of(), new byte[1]).status() == 204);
                int status = api.request("DELETE", key, Map.of("If-Match", "*"), null).status();
                assertThat(api.get(key).status()).isEqualTo(status == 204 ? 404 : 200);
                statuses.add(status);
            }
            assertThat(statuses).containsExactly(204, 409);

            String url = "--url=" + cluster.url(2);
            String first =
                    CliResult.run("token", "create", "ops", "--role=admin", url)
                            .assertSuccess()
                            .strip();
            Path file = Files.writeString(directory.resolve("token"), first);
            String second =
                    CliResult.run("token", "rotate", "ops", url, "--token-file=" + file)
                            .assertSuccess()
                            .strip();
            ToIntFunction<String> statusAtOldNode =
                    token ->
                            cluster.client(0)
                                    .withHeader("Authorization", "Bearer " + token)
                                    .get("/v1/tokens")
                                    .status();
            await("the previous token is revoked", () -> statusAtOldNode.applyAsInt(first) == 401);
            assertThat(statusAtOldNode.applyAsInt(second)).isEqualTo(200);
        }
    }

    @Test
    void version030IsUpgradedNodeByNodeAndCanBeRolledBackWhileTheUpgradeIsHeld() throws Exception {
        assertRollingUpgradeAndRollback("0.3.0", ClusterVersion.V0_3);
    }

    @Test
    void version040IsUpgradedNodeByNodeAndCanBeRolledBackWhileTheUpgradeIsHeld() throws Exception {
        assertRollingUpgradeAndRollback("0.4.0", ClusterVersion.V0_4);
    }

    @Test
    void version050IsUpgradedNodeByNodeAndCanBeRolledBack() throws Exception {
        assertRollingUpgradeAndRollback("0.5.0", ClusterVersion.V0_5);
    }

    @Test
    void version060IsUpgradedNodeByNodeAndCanBeRolledBack() throws Exception {
        assertRollingUpgradeAndRollback("0.6.0", ClusterVersion.V0_6);
    }

    @Test
    void version070IsUpgradedNodeByNodeAndCanBeRolledBack() throws Exception {
        assertRollingUpgradeAndRollback("0.7.0", ClusterVersion.V0_7);
    }

    @Test
    void version080IsUpgradedNodeByNodeAndCanBeRolledBack() throws Exception {
        assertRollingUpgradeAndRollback("0.8.0", ClusterVersion.V0_8);
    }

    /** Old clients and old nodes may keep both attempts of a write, so extra values are allowed. */
    @ParameterizedTest
    @ValueSource(strings = {"0.6.0", "0.7.0", "0.8.0"})
    void releasedAndCurrentClientsLoseNothingAndFailNoCallDuringAnUpgrade(String from)
            throws Exception {
        try (PartitionableCluster cluster = new PartitionableCluster(directory, 3);
                OwnKeysLoad load = new OwnKeysLoad(directory, cluster)) {
            String jars = "target/launcher/node";
            for (String release : List.of("0.5.0", "0.6.0", "0.7.0", "0.8.0")) {
                load.install(
                        release,
                        ReleasedBuild.checkout(release),
                        ReleasedBuild.classPath(release, jars));
            }
            String releasedClassPath = ReleasedBuild.classPath(from, jars);
            IntStream.range(0, 3).forEach(node -> cluster.setClassPath(node, releasedClassPath));
            cluster.startAll();
            awaitSafe(cluster);
            load.start(1);
            for (int node = 0; node < 3; node++) {
                cluster.process(node).terminate();
                assertThat(cluster.process(node).exitStatus()).isZero();
                cluster.setClassPath(node, null);
                cluster.start(node);
                awaitSafe(cluster);
                load.awaitProgress();
            }
            await("the upgrade is final", () -> isUpgradeFinal(cluster));

            assertThat(load.stop().entrySet())
                    .filteredOn(stored ->
                            !stored.getValue()
                                    .containsAll(OwnKeysLoad.expectedValues(stored.getKey())))
                    .isEmpty();
        }
    }

    /**
     * The load also includes maps and a change feed. A release with this build's cluster version
     * has no upgrade to finalize.
     */
    private void assertRollingUpgradeAndRollback(String release, ClusterVersion releasedVersion)
            throws Exception {
        boolean hasOlderFormats = releasedVersion != ClusterVersion.LATEST;
        String releasedClassPath = ReleasedBuild.classPath(release, "target/launcher/node");
        try (PartitionableCluster cluster =
                new PartitionableCluster(directory, 3, 5, "--anti-entropy.interval=30s")) {
            IntStream.of(0, 1, 2, 4).forEach(node -> cluster.setClassPath(node, releasedClassPath));
            cluster.startAll();
            await(
                    "the feed is on",
                    () -> FeedEndToEndTest.enableFeed(cluster.client(0), "canary") == 200);
            TestTables.create(cluster.client(0), "released", 3);
            raiseNOfABucketWithAKey(cluster.client(0), releasedVersion);
            Coterie client = Coterie.of(cluster.url(0), cluster.url(1), cluster.url(2));
            try (VerifyLoad load = new VerifyLoad(new Canary(client, "canary", true, true, true))) {
                writeThroughAll(cluster, "released", 0, 1, 2);
                assertThat(cluster.join(3, 0).nextLine()).startsWith("ready ");
                await("n4 is active", () -> activeMembers(cluster, 2) == 4);
                assertThat(version(cluster, 0)).isNotEqualTo(version(cluster, 3));
                assertImportAndExportAgree(cluster, 0, 3);
                restart(cluster, load, 0, null);
                awaitSafe(cluster);
                if (!releasedVersion.isAtLeast(ClusterVersion.V0_8)) {
                    assertOlderMembersAreNamedAsNotReporting(cluster);
                }
                TestTables.create(cluster.client(0), "mixed", 3);
                assertTablesAndExpiryWork(cluster);

                cluster.setFlags(2, "--upgrade.hold");
                restart(cluster, load, 2, null);
                restart(cluster, load, 1, null);
                assertTablesAndExpiryWork(cluster);
                assertLocalQuorumsRequireVersion04(cluster.client(0), releasedVersion);
                restart(cluster, load, 1, releasedClassPath);
                awaitSafe(cluster);
                if (hasOlderFormats) {
                    assertThat(finalizeUpgrade(cluster).err()).contains("[n2]", "older than");
                }
                assertTablesAndExpiryWork(cluster);
                assertAllKeysReadableAt(cluster, 0, 1, 2, 3);
                assertNoRestoreWasDetected(cluster);

                restart(cluster, load, 1, null);
                assertThat(isUpgradeFinal(cluster)).isEqualTo(!hasOlderFormats);
                awaitSafe(cluster);
                finalizeUpgrade(cluster).assertSuccess();
                await("the upgrade is final", () -> isUpgradeFinal(cluster));
                assertNoRestoreWasDetected(cluster);
                assertTablesAndExpiryWork(cluster);
                assertAllKeysReadableAt(cluster, 0, 1, 2, 3);
                System.out.println(load.stopAndAssertPassed());
            }
            assertRaiseEndsWithTheKeyCopied(cluster.client(0));
            NodeUnderTest joining = cluster.join(4, 0);
            if (!hasOlderFormats) {
                assertThat(joining.nextLine()).startsWith("ready ");
                return;
            }
            assertThat(joining.nextLine()).contains("cannot join", "upgrade the node");
            assertThat(joining.exitStatus()).isNotZero();
            assertThat(cluster.getJson(0, "/v1/cluster").path("members")).hasSize(4);
            assertOldVersionCannotStart(
                    cluster,
                    releasedClassPath,
                    "supports only formats up to " + releasedVersion.directoryFormat());
        }
    }

    private static void raiseNOfABucketWithAKey(ApiClient api, ClusterVersion version) {
        Map<String, String> headers = Map.of("Content-Type", "application/json");
        api.request("PUT", "/v1/buckets/raised", headers, "{\"n\":1}".getBytes(UTF_8))
                .requireSuccess();
        api.request("PUT", "/v1/kv/raised/k", headers, "1".getBytes(UTF_8)).requireSuccess();
        api.request("PUT", "/v1/buckets/raised", headers, "{\"n\":3}".getBytes(UTF_8))
                .requireSuccess();
        // From 0.7 on, the change may already have ended.
        if (!version.isAtLeast(ClusterVersion.V0_7)) {
            assertThat(api.get("/v1/buckets/raised").header("Coterie-Earlier-N")).isEqualTo("1");
        }
    }

    private static void assertRaiseEndsWithTheKeyCopied(ApiClient api) {
        await(
                "the change of n has ended",
                () -> api.get("/v1/buckets/raised").header("Coterie-Earlier-N") == null);
        assertThat(List.of("n1", "n2", "n3", "n4"))
                .filteredOn(node -> api.get("/v1/kv/raised/k?replica=" + node).status() == 200)
                .hasSize(3);
    }

    /**
     * A rolling restart waits for the "safe" verdict, so old and new nodes must understand each
     * other's health reports.
     */
    private static void awaitSafe(PartitionableCluster cluster) {
        for (int node : List.of(0, 1)) {
            await(
                    "the cluster is safe",
                    () ->
                            cluster.getJson(node, "/v1/cluster/safety")
                                    .path("verdict")
                                    .asText()
                                    .equals("safe"));
        }
    }

    private static void assertOlderMembersAreNamedAsNotReporting(PartitionableCluster cluster) {
        CliResult top = CliResult.run("top", "--buckets", "--count=1", "--url", cluster.url(0));
        assertThat(top.assertSuccess()).contains("canary").doesNotContainPattern(" -\\d");
        assertThat(top.err()).contains("down or older: n2, n3");
        assertThat(cluster.getJson(0, "/v1/cluster/staleness").path("notReporting").toString())
                .contains("n2", "n3");
    }

    private static void assertTablesAndExpiryWork(PartitionableCluster cluster) {
        for (int node : List.of(0, 1)) {
            await("expiry is available", () -> putExpiring(cluster, node) == 204);
            await(
                    "the value has expired",
                    () -> cluster.client(1 - node).get("/v1/kv/expiring/k").status() == 404);
            assertThat(TestTables.countItems(cluster.client(node), "released")).isEqualTo(3);
            assertThat(TestTables.countItems(cluster.client(node), "mixed")).isEqualTo(3);
        }
    }

    private static void assertNoRestoreWasDetected(PartitionableCluster cluster) {
        assertThat(cluster.client(1).get("/metrics").body())
                .asString(UTF_8)
                .contains("event=\"folder-rolled-back\"} 0");
    }

    private static CliResult finalizeUpgrade(PartitionableCluster cluster) {
        return CliResult.run("upgrade", "--finalize", "--url", cluster.url(0));
    }

    private static boolean isUpgradeFinal(PartitionableCluster cluster) {
        return linesOf(cluster.dataDirectory(1).resolve("coterie.folder"))
                .contains("format " + ClusterVersion.LATEST.directoryFormat());
    }

    private static void assertOldVersionCannotStart(
            PartitionableCluster cluster, String releasedClassPath, String reason) {
        cluster.kill(1);
        cluster.setClassPath(1, releasedClassPath);
        cluster.launch(1);
        assertThat(Objects.requireNonNull(cluster.process(1)).nextLine()).contains(reason);
    }

    /** The commands send individual requests to the old node, and batches to the upgraded node. */
    private void assertImportAndExportAgree(PartitionableCluster cluster, int old, int upgraded)
            throws IOException {
        Path rows =
                Files.write(
                        directory.resolve("rows"),
                        IntStream.range(0, 300).mapToObj(i -> "{\"id\":" + i + "}").toList());
        for (int node : List.of(old, upgraded)) {
            String bucket = "imported" + node;
            assertThat(
                            CliResult.run(
                                            "import",
                                            bucket,
                                            rows.toString(),
                                            "--key-field=id",
                                            "--url",
                                            cluster.url(node))
                                    .err())
                    .contains("300 stored");
            String exported =
                    CliResult.run("export", bucket, "--url", cluster.url(old)).assertSuccess();
            assertThat(exported.lines()).hasSize(300);
            assertThat(
                            CliResult.run("export", bucket, "--url", cluster.url(upgraded))
                                    .assertSuccess())
                    .isEqualTo(exported);
        }
    }

    private static void assertNewWriteTypesAreRejected(PartitionableCluster cluster) {
        ApiClient node = cluster.client(0);
        assertThat(putExpiring(cluster, 0)).isEqualTo(503);
        assertThat(incrementAndGetStderr(cluster)).contains("not-ready");
        assertThat(node.request("PUT", "/v1/kv/log@/c/1", Map.of(), new byte[1]).status())
                .isEqualTo(503);
        assertThatThrownBy(() -> TestTables.create(node, "table", 0))
                .hasMessageContaining("once the upgrade is final");
    }

    private static void assertLocalQuorumsRequireVersion04(ApiClient node, ClusterVersion version) {
        boolean isSupported = version.isAtLeast(ClusterVersion.V0_4);
        Map<String, String> local = Map.of("Coterie-Quorum", "local");
        assertThat(node.request("PUT", "/v1/kv/b/k", local, new byte[1]).status())
                .isEqualTo(isSupported ? 204 : 503);
        byte[] properties = "{\"quorum\":\"local\"}".getBytes(UTF_8);
        assertThat(node.request("PUT", "/v1/buckets/near", Map.of(), properties).status())
                .isEqualTo(isSupported ? 200 : 503);
    }

    private static String incrementAndGetStderr(PartitionableCluster cluster) {
        return CliResult.run("update", "maps", "k", "--increment=n=1", "--url", cluster.url(0))
                .err();
    }

    private static int putExpiring(PartitionableCluster cluster, int node) {
        return cluster.client(node)
                .request(
                        "PUT",
                        "/v1/kv/expiring/k",
                        Map.of("Coterie-TTL", "1s", "Coterie-W", "all"),
                        new byte[1])
                .status();
    }

    private static VerifyLoad startLoad(PartitionableCluster cluster, boolean withStrongKeys) {
        Coterie client = Coterie.of(cluster.url(0), cluster.url(1), cluster.url(2));
        return new VerifyLoad(new Canary(client, "canary", withStrongKeys));
    }

    private static String version(PartitionableCluster cluster, int node) {
        return cluster.getJson(node, "/v1/node").required("version").asText();
    }

    private void restart(
            PartitionableCluster cluster, VerifyLoad load, int node, @Nullable String classPath) {
        NodeUnderTest before = Objects.requireNonNull(cluster.process(node));
        before.terminate();
        assertThat(before.exitStatus()).isZero();
        load.awaitProgress();
        cluster.setClassPath(node, classPath);
        cluster.start(node);
        load.awaitProgress();
        writeThroughAll(cluster, "after " + written.size(), 0, 1, 2, 3);
    }

    private static void assertNewFeaturesAreDisabled(PartitionableCluster cluster) {
        assertThat(CliResult.run("get", "--strong", "b", "k", "--url", cluster.url(2)).err())
                .contains("not-ready", "every member");
        assertThat(
                        CliResult.run(
                                        "token",
                                        "create",
                                        "a",
                                        "--role=admin",
                                        "--url",
                                        cluster.url(2))
                                .err())
                .contains("not-ready", "every member");
    }

    private static int activeMembers(PartitionableCluster cluster, int node) {
        int active = 0;
        for (JsonNode member : cluster.getJson(node, "/v1/cluster").path("members")) {
            active += member.path("state").asText().equals("active") ? 1 : 0;
        }
        return active;
    }

    /** Each node coordinates some writes that all replicas must acknowledge. */
    private void writeThroughAll(PartitionableCluster cluster, String value, int... nodes) {
        UnaryOperator<HttpRequest.Builder> put =
                request -> request.PUT(HttpRequest.BodyPublishers.ofString(value));
        for (int node : nodes) {
            String prefix = value.replace(' ', '-') + "-" + node + "-";
            List<String> keys = IntStream.range(0, 20).mapToObj(i -> prefix + i).toList();
            Resends.writeAll(keys, key -> send(cluster, node, key, put).statusCode());
            keys.forEach(key -> written.put(key, value));
        }
    }

    private void assertAllKeysReadableAt(PartitionableCluster cluster, int... nodes) {
        for (int node : nodes) {
            written.forEach((key, value) -> {
                HttpResponse<String> read = send(cluster, node, key, HttpRequest.Builder::GET);
                assertThat(read.statusCode()).as("%s from n%d", key, node + 1).isEqualTo(200);
                assertThat(read.body()).isEqualTo(value);
            });
        }
    }

    private HttpResponse<String> send(
            PartitionableCluster cluster,
            int node,
            String key,
            UnaryOperator<HttpRequest.Builder> method) {
        URI uri = URI.create(cluster.url(node) + "/v1/kv/mixed/" + key);
        HttpRequest.Builder request =
                HttpRequest.newBuilder(uri)
                        .header("Content-Type", "text/plain")
                        .header("Coterie-R", "quorum")
                        .header("Coterie-W", "all");
        try {
            return http.send(method.apply(request).build(), HttpResponse.BodyHandlers.ofString());
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
            throw new IllegalStateException(e);
        }
    }
}
