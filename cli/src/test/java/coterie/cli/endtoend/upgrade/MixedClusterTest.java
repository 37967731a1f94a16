package coterie.cli.endtoend.upgrade;

import static coterie.cli.testkit.PartitionableCluster.await;
import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.linesOf;

import coterie.cli.api.ApiClient;
import coterie.cli.endtoend.features.FeedEndToEndTest;
import coterie.cli.testkit.CliResult;
import coterie.cli.testkit.NodeUnderTest;
import coterie.cli.testkit.PartitionableCluster;
import coterie.cli.testkit.Resends;
import coterie.cli.testkit.TestTables;
import coterie.cli.testkit.VerifyLoad;
import coterie.client.Coterie;
import coterie.cluster.metadata.ClusterVersion;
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
import java.util.function.UnaryOperator;
import java.util.stream.IntStream;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import tools.jackson.databind.JsonNode;

/** Nodes of the last release and of this build in one cluster, as during a rolling upgrade. */
@Tag("long")
@Tag("upgrades")
class MixedClusterTest {

    private static final ClusterVersion RELEASED_VERSION = ClusterVersion.PREVIOUS;

    private final HttpClient http = HttpClient.newHttpClient();
    private final SortedMap<String, String> written = new TreeMap<>();

    @TempDir private Path directory;

    /** The load of {@code verify} includes strong keys, maps and a change feed. */
    @Test
    void theLastReleaseIsUpgradedNodeByNodeAndCanBeRolledBackUntilTheUpgradeIsFinal()
            throws Exception {
        String releasedClassPath = ReleasedBuild.classPath(ReleasedBuild.LAST);
        try (PartitionableCluster cluster =
                new PartitionableCluster(directory, 3, 5, "--anti-entropy.interval=30s")) {
            IntStream.of(0, 1, 2, 4).forEach(node -> cluster.setClassPath(node, releasedClassPath));
            cluster.startAll();
            await(
                    "the feed is on",
                    () -> FeedEndToEndTest.enableFeed(cluster.client(0), "canary") == 200);
            TestTables.create(cluster.client(0), "released", 3);
            raiseNOfABucketWithAKey(cluster.client(0));
            Coterie client =
                    Coterie.builder(cluster.url(0), cluster.url(1), cluster.url(2))
                            .acceptOlderNodes()
                            .build();
            try (VerifyLoad load = new VerifyLoad(new Canary(client, "canary", true, true, true))) {
                writeThroughAll(cluster, "released", 0, 1, 2);
                assertThat(cluster.join(3, 0).nextLine()).startsWith("ready ");
                await("n4 is active", () -> activeMembers(cluster, 2) == 4);
                assertThat(version(cluster, 0)).isNotEqualTo(version(cluster, 3));
                assertImportAndExportAgree(cluster, 0, 3);
                restart(cluster, load, 0, null);
                awaitSafe(cluster);
                TestTables.create(cluster.client(0), "mixed", 3);
                assertTablesAndExpiryWork(cluster);

                cluster.setFlags(2, "--upgrade.hold");
                restart(cluster, load, 2, null);
                restart(cluster, load, 1, null);
                assertTablesAndExpiryWork(cluster);
                restart(cluster, load, 1, releasedClassPath);
                awaitSafe(cluster);
                assertThat(finalizeUpgrade(cluster).err()).contains("[n2]", "older than");
                assertTablesAndExpiryWork(cluster);
                assertAllKeysReadableAt(cluster, 0, 1, 2, 3);
                assertNoRestoreWasDetected(cluster);

                restart(cluster, load, 1, null);
                assertThat(isUpgradeFinal(cluster)).isFalse();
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
            assertThat(joining.nextLine()).contains("cannot join", "upgrade the node");
            assertThat(joining.exitStatus()).isNotZero();
            assertThat(cluster.getJson(0, "/v1/cluster").path("members")).hasSize(4);
            assertOldVersionCannotStart(cluster, releasedClassPath);
        }
    }

    /** The operator rolls by mistake, and without {@code upgrade.hold}. */
    @Test
    void newNodesAmongOlderOnesSayWhatToDoAndCanBeRolledBack() throws Exception {
        String oldClassPath = ReleasedBuild.classPath(ReleasedBuild.BEFORE_LAST);
        try (PartitionableCluster cluster = startWithKeys(oldClassPath)) {
            for (int node : List.of(0, 1)) {
                relaunch(cluster, node, null);
                cluster.awaitNotReady(node, "runs a release before 0.10");
            }
            // These two are a majority of the voters.
            await(
                    "a new node leads",
                    () ->
                            Set.of("n1", "n2")
                                    .contains(
                                            cluster.getJson(0, "/v1/cluster")
                                                    .path("leader")
                                                    .asString()));
            cluster.awaitNotReady(0, "n3 runs a release before 0.10");

            for (int node : List.of(0, 1)) {
                cluster.kill(node);
                cluster.setClassPath(node, oldClassPath);
            }
            cluster.start(0);
            cluster.start(1);
            awaitSafe(cluster);
            writeThroughAll(cluster, "rolled back", 0, 1, 2);

            for (int node : List.of(0, 1, 2)) {
                cluster.kill(node);
                cluster.setClassPath(node, null);
            }
            cluster.startAll();
            await("the upgrade is final", () -> isUpgradeFinal(cluster));
            assertAllKeysReadableAt(cluster, 0, 1, 2);
        }
    }

    /** The packages set {@code upgrade.hold}, so an operator can easily forget to finalize. */
    @Test
    void aNewNodeCompletesTheHeldUpgradeToTheLastRelease() throws Exception {
        String lastClassPath = ReleasedBuild.classPath(ReleasedBuild.LAST);
        try (PartitionableCluster cluster =
                startWithKeys(ReleasedBuild.classPath(ReleasedBuild.BEFORE_LAST))) {
            for (int node : List.of(0, 1, 2)) {
                cluster.kill(node);
                cluster.setFlags(node, "--upgrade.hold");
                cluster.setClassPath(node, lastClassPath);
            }
            cluster.startAll();
            relaunch(cluster, 0, null);
            cluster.awaitNotReady(0, "the cluster's version is 0.9");
            cluster.awaitNotReady(0, "then continue the rolling upgrade");
            assertAllKeysReadableAt(cluster, 1, 2);

            await(
                    "the version rises",
                    () -> finalizeUpgrade(cluster).err().contains("now has version 0.10"));
            assertThat(Objects.requireNonNull(cluster.process(0)).nextLine()).startsWith("ready ");
            awaitSafe(cluster);
            writeThroughAll(cluster, "mixed", 0, 1, 2);
            assertAllKeysReadableAt(cluster, 0, 1, 2);
        }
    }

    private PartitionableCluster startWithKeys(String classPath) {
        PartitionableCluster cluster = new PartitionableCluster(directory, 3);
        cluster.bypassProxies();
        IntStream.range(0, 3).forEach(node -> cluster.setClassPath(node, classPath));
        try {
            writeThroughAll(cluster.startAll(), "released", 0, 1, 2);
            return cluster;
        } catch (RuntimeException | AssertionError e) {
            cluster.close();
            throw e;
        }
    }

    private static void relaunch(
            PartitionableCluster cluster, int node, @Nullable String classPath) {
        cluster.kill(node);
        cluster.setClassPath(node, classPath);
        cluster.launch(node);
    }

    private static void raiseNOfABucketWithAKey(ApiClient api) {
        Map<String, String> headers = Map.of("Content-Type", "application/json");
        api.request("PUT", "/v1/buckets/raised", headers, "{\"n\":1}".getBytes(UTF_8))
                .requireSuccess();
        api.request("PUT", "/v1/kv/raised/k", headers, "1".getBytes(UTF_8)).requireSuccess();
        api.request("PUT", "/v1/buckets/raised", headers, "{\"n\":3}".getBytes(UTF_8))
                .requireSuccess();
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
                                    .asString()
                                    .equals("safe"));
        }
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
            PartitionableCluster cluster, String releasedClassPath) {
        cluster.kill(1);
        cluster.setClassPath(1, releasedClassPath);
        cluster.launch(1);
        assertThat(Objects.requireNonNull(cluster.process(1)).nextLine())
                .contains("supports only formats up to " + RELEASED_VERSION.directoryFormat());
    }

    private void assertImportAndExportAgree(PartitionableCluster cluster, int old, int upgraded)
            throws IOException {
        Path rows =
                Files.write(
                        directory.resolve("rows"),
                        IntStream.range(0, 300).mapToObj(i -> "{\"id\":" + i + "}").toList());
        assertThat(
                        CliResult.run(
                                        "import",
                                        "old",
                                        rows.toString(),
                                        "--key-field=id",
                                        "--url",
                                        cluster.url(old))
                                .err())
                .contains("needs version 0.11");
        String bucket = "imported";
        assertThat(
                        CliResult.run(
                                        "import",
                                        bucket,
                                        rows.toString(),
                                        "--key-field=id",
                                        "--url",
                                        cluster.url(upgraded))
                                .err())
                .contains("300 stored");
        assertThat(CliResult.run("export", bucket, "--url", cluster.url(old)).err())
                .contains("needs a node of version 0.11");
        assertThat(CliResult.run("export", bucket, "--url", cluster.url(upgraded)).assertSuccess())
                .hasLineCount(300);
        assertThat(
                        CliResult.run(
                                        "update",
                                        "old",
                                        "m",
                                        "--enable=f",
                                        "--print",
                                        "--url",
                                        cluster.url(old))
                                .err())
                .contains("the update was applied");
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

    private static String version(PartitionableCluster cluster, int node) {
        return cluster.getJson(node, "/v1/node").required("version").asString();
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

    private static int activeMembers(PartitionableCluster cluster, int node) {
        int active = 0;
        for (JsonNode member : cluster.getJson(node, "/v1/cluster").path("members")) {
            active += member.path("state").asString().equals("active") ? 1 : 0;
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
