package coterie.cli.transfer;

import static coterie.cli.testkit.PartitionableCluster.await;
import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import com.sun.net.httpserver.HttpServer;
import coterie.cli.api.ApiClient;
import coterie.cli.options.ClientOptions;
import coterie.cli.testkit.ArchivedClasses;
import coterie.cli.testkit.CliResult;
import coterie.cli.testkit.EmbeddedCluster;
import coterie.cli.testkit.NodeUnderTest;
import coterie.cli.testkit.RandomText;
import coterie.config.Setting;
import coterie.config.SettingSources;
import java.io.ByteArrayInputStream;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.io.InputStream;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.UnaryOperator;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** Tests that a successful backup or export is complete, or reports its omissions. */
@Tag("ci")
class ExportCompletenessTest {

    /** A proxy sends this body with the status 429. */
    private static final String SHED = "{\"code\":\"overloaded\"}";

    @TempDir private Path directory;

    private final List<HttpServer> proxies = new ArrayList<>();

    @AfterEach
    void stop() {
        proxies.forEach(proxy -> proxy.stop(0));
    }

    private EmbeddedCluster cluster(String name, int nodes) throws Exception {
        SettingSources fastProbes = new SettingSources().flag(Setting.PROBE_INTERVAL, "200ms");
        return new EmbeddedCluster(directory.resolve(name), nodes, fastProbes).awaitClusterId();
    }

    private static CliResult run(Object... arguments) {
        return CliResult.run(Stream.of(arguments).map(Object::toString).toArray(String[]::new));
    }

    private static CliResult withInput(byte[] input, Object... arguments) {
        InputStream before = System.in;
        System.setIn(new ByteArrayInputStream(input));
        try {
            return run(arguments);
        } finally {
            System.setIn(before);
        }
    }

    /** Starts a proxy for GET that rewrites targets and response bodies, and returns its URL. */
    private String proxy(
            ApiClient node, UnaryOperator<String> rewriteTarget, UnaryOperator<String> rewriteBody)
            throws IOException {
        HttpServer proxy =
                HttpServer.create(new InetSocketAddress(InetAddress.getLoopbackAddress(), 0), 0);
        proxy.createContext(
                "/",
                exchange -> {
                    Map<String, String> headers = new HashMap<>();
                    for (String name : List.of("Accept", "Coterie-R")) {
                        ClientOptions.Consistency.putIfNotNull(
                                headers, name, exchange.getRequestHeaders().getFirst(name));
                    }
                    String target = rewriteTarget.apply(exchange.getRequestURI().toString());
                    ApiClient.ApiResponse response = node.request("GET", target, headers, null);
                    exchange.getResponseHeaders().set("Coterie-Cluster", "c");
                    String body = rewriteBody.apply(new String(response.body(), UTF_8));
                    exchange.sendResponseHeaders(body.equals(SHED) ? 429 : response.status(), 0);
                    exchange.getResponseBody().write(body.getBytes(UTF_8));
                    exchange.close();
                });
        proxy.start();
        proxies.add(proxy);
        return "http://127.0.0.1:" + proxy.getAddress().getPort();
    }

    private static List<String> lines(Path dump, String bucket, boolean strong) throws IOException {
        ExportIndex export = Objects.requireNonNull(ExportIndex.load(dump));
        return Files.readAllLines(
                export.file(
                        dump, export.parts().indexOf(new ExportIndex.BucketPart(bucket, strong))));
    }

    private static void setProperties(EmbeddedCluster cluster, String bucket, String json) {
        cluster.api(0)
                .request("PUT", "/v1/buckets/" + bucket, Map.of(), json.getBytes(UTF_8))
                .requireSuccess();
    }

    @Test
    void anExportHasBothKindsOfKeysAndAnImportKeepsThemApart() throws Exception {
        try (EmbeddedCluster cluster = cluster("one", 1)) {
            cluster.run(0, "put", "b", "k", "tea").assertSuccess();
            cluster.run(0, "put", "b", "other", "tea").assertSuccess();
            assertThat(cluster.run(0, "export", "b").err()).isEmpty();
            assertThat(cluster.api(0).hasStrongKeys()).isFalse();
            cluster.run(0, "put", "--strong", "b", "k", "milk").assertSuccess();
            cluster.run(0, "put", "--strong", "accounts", "k", "v").assertSuccess();

            CliResult mixed = cluster.run(0, "export", "b", "--r=1");

            assertThat(mixed.assertSuccess()).hasLineCount(3);
            assertThat(mixed.err()).isEmpty();
            assertThat(cluster.run(0, "export", "b", "--strong").assertSuccess()).hasLineCount(1);
            assertThat(cluster.run(0, "export", "b", "--prefix=o").assertSuccess()).hasLineCount(1);
            assertThat(cluster.run(0, "export", "accounts").assertSuccess()).hasLineCount(1);

            Path file = Files.writeString(directory.resolve("b.jsonl"), mixed.out());
            assertThat(cluster.run(0, "import", "copy", file, "--w=all").err())
                    .contains("3 stored");
            assertThat(cluster.run(0, "get", "copy", "k").assertSuccess()).contains("tea");
            assertThat(cluster.run(0, "get", "--strong", "copy", "k").assertSuccess())
                    .contains("milk");
            assertThat(cluster.run(0, "import", "copy", file).err()).contains("3 unchanged");

            cluster.run(0, "put", "--strong", "copy", "k", "cream").assertSuccess();
            assertThat(cluster.run(0, "import", "copy", file, "--only-missing").err())
                    .contains("2 unchanged, 1 skipped");
        }
    }

    @Test
    void anExportFailsIfItCannotReadTheStrongKeys() throws Exception {
        try (EmbeddedCluster cluster = cluster("three", 3)) {
            cluster.awaitSafe();
            setProperties(cluster, "b", "{\"r\":1,\"w\":3}");
            cluster.run(0, "put", "b", "k", "tea").assertSuccess();
            cluster.run(0, "put", "--strong", "b", "k", "milk").assertSuccess();
            cluster.stop(1);
            cluster.stop(2);

            CliResult export = cluster.run(0, "export", "b", "--timeout-ms=1000");

            assertThat(export.status()).isEqualTo(1);
            assertThat(export.err()).contains("lacks strong keys", "--allow-missing");
        }
    }

    @Test
    void theLastSurvivorExportsItsOrdinaryKeysOnRequest() throws Exception {
        SettingSources shortLease =
                new SettingSources()
                        .flag(Setting.PROBE_INTERVAL, "200ms")
                        .flag(Setting.RING_LEASE, "2s");
        try (EmbeddedCluster cluster =
                new EmbeddedCluster(directory, 3, shortLease).awaitClusterId()) {
            cluster.awaitSafe();
            cluster.run(0, "put", "b", "k", "tea", "--w=3").assertSuccess();
            cluster.run(0, "put", "--strong", "other", "k", "milk").assertSuccess();
            cluster.stop(1);
            cluster.stop(2);
            await(
                    "the ring lease has expired",
                    () ->
                            cluster.run(0, "export", "b", "--r=1", "--timeout-ms=1000")
                                    .err()
                                    .contains("--quorum sloppy"));

            CliResult export =
                    cluster.run(
                            0,
                            "export",
                            "b",
                            "--r=1",
                            "--quorum=sloppy",
                            "--allow-missing",
                            "--timeout-ms=1000");

            assertThat(export.status()).as(export.err()).isZero();
            assertThat(export.out()).contains("\"key\":\"k\"");
            assertThat(export.err()).contains("warning: the export lacks strong keys");
        }
    }

    @Test
    void exportAllIsIncompleteIfTheMissingMembersAloneCouldHaveAcknowledgedAWrite()
            throws Exception {
        Path dump = directory.resolve("dump");
        try (EmbeddedCluster cluster = cluster("three", 3)) {
            cluster.awaitSafe();
            setProperties(cluster, "weak", "{\"r\":3,\"w\":1}");
            setProperties(cluster, "full", "{\"r\":3,\"w\":3}");
            for (String bucket : List.of("weak", "full", "plain")) {
                cluster.run(0, "put", bucket, "k", "v", "--w=all").assertSuccess();
            }
            cluster.kill(2);
            await("n3 is down", () -> !cluster.api(0).status().members().get(2).reachable());

            CliResult export = cluster.run(0, "export-all", dump, "--allow-missing");

            assertThat(export.status()).isEqualTo(1);
            assertThat(dump.resolve("omitted.txt"))
                    .hasContent("missing-member n3\nincomplete-bucket weak\n");
            assertThat(lines(dump, "weak", false)).hasSize(1);
        }
    }

    @Test
    void aProxyThatChangesKeysStopsExportAndImport() throws Exception {
        try (EmbeddedCluster cluster = cluster("one", 1)) {
            for (String key : List.of("a//b", "a/b")) {
                cluster.run(0, "put", "b", key, key).assertSuccess();
                cluster.run(0, "put", "--strong", "b", key, key).assertSuccess();
            }
            cluster.run(0, "put", "--strong", "c", "x;y", "v").assertSuccess();
            String url =
                    proxy(
                            cluster.api(0),
                            path -> path.replaceAll("(%2F|/)+", "/").replace("%3By", ""),
                            body -> body);
            byte[] exported = cluster.run(0, "export", "b").assertSuccess().getBytes(UTF_8);

            assertThat(
                            List.of(
                                    run("export", "b", "--url", url),
                                    run("export", "b", "--strong", "--url", url),
                                    run("export", "c", "--url", url),
                                    run("get", "b", "a//b", "--url", url),
                                    run("delete", "b", "a//b", "--url", url),
                                    run("put", "b", "a//b", "v", "--url", url),
                                    withInput(exported, "import", "b", "-", "--url", url)))
                    .allSatisfy(result -> {
                        assertThat(result.status()).isEqualTo(1);
                        assertThat(result.err()).contains("path-changed: ");
                    });
        }
    }

    @Test
    void exportContinuesAfterAnInterruptedPageAsLongAsItAdvances() throws Exception {
        try (EmbeddedCluster cluster = cluster("one", 1)) {
            IntStream.range(0, 30)
                    .forEach(i -> cluster.run(0, "put", "b", "k%25" + i, "v").assertSuccess());
            String whole = cluster.run(0, "export", "b").assertSuccess();
            String overload = "{\"status\":429,\"problem\":{\"code\":\"overloaded\"}}\n";

            for (String ending : List.of("", "{\"bucket\":\"b\",\"ke", overload)) {
                assertThat(exportThroughCut(cluster, 3, ending).assertSuccess()).isEqualTo(whole);
                assertThat(exportThroughCut(cluster, 0, ending).status()).isEqualTo(1);
            }
        }
    }

    @Test
    void exportWaitsOutAnOverloadThatShorterPagesDoNotAvoid() throws Exception {
        try (EmbeddedCluster cluster = cluster("one", 1)) {
            cluster.run(0, "put", "b", "k", "v").assertSuccess();
            AtomicInteger pages = new AtomicInteger();
            UnaryOperator<String> shed =
                    body ->
                            body.startsWith("{\"count\"") && pages.incrementAndGet() <= 5
                                    ? SHED
                                    : body;

            CliResult result =
                    run("export", "b", "--url", proxy(cluster.api(0), path -> path, shed));

            assertThat(result.assertSuccess())
                    .isEqualTo(cluster.run(0, "export", "b").assertSuccess());
            assertThat(result.err()).contains("retrying after");
        }
    }

    @ParameterizedTest
    @CsvSource({
        "keys b@, '{\"keys\"', 1",
        "keys b@ --values --prefix c/, '{\"keys\"', 1",
        "export b@ --strong, '{\"keys\"', 1",
        "export b@ --strong, value, 2"
    })
    void listingWaitsOutAnOverload(String command, String shedStart, int shedCount)
            throws Exception {
        try (EmbeddedCluster cluster = cluster("one", 1)) {
            cluster.run(0, "put", "b@", "c/k", "value").assertSuccess();
            cluster.run(0, "put", "--strong", "b@", "c/k", "value").assertSuccess();
            AtomicInteger responses = new AtomicInteger();
            UnaryOperator<String> shed =
                    body ->
                            body.startsWith(shedStart) && responses.incrementAndGet() <= shedCount
                                    ? SHED
                                    : body;
            String url = proxy(cluster.api(0), path -> path, shed);

            CliResult result = run((Object[]) (command + " --url " + url).split(" "));

            assertThat(result.assertSuccess()).contains("c/k");
            assertThat(result.err()).contains("retrying after");
        }
    }

    /** Each page that has more than this many keys ends with the text after them. */
    private CliResult exportThroughCut(EmbeddedCluster cluster, int keys, String ending)
            throws IOException {
        UnaryOperator<String> cut =
                body -> {
                    List<String> lines = body.lines().toList();
                    return !body.startsWith("{\"count\"") || lines.size() <= keys + 1
                            ? body
                            : String.join("\n", lines.subList(0, keys + 1)) + "\n" + ending;
                };
        return run("export", "b", "--url", proxy(cluster.api(0), path -> path, cut));
    }

    @Test
    void exportWorksThroughOneUrlAndResumedRunReportsEarlierOmissions() throws Exception {
        Path dump = directory.resolve("dump");
        try (EmbeddedCluster cluster = cluster("one", 1)) {
            setProperties(cluster, "a", "{\"n\":2}");
            cluster.run(0, "put", "a", "k", "v").assertSuccess();
            cluster.run(0, "put", "b", "k", "v").assertSuccess();
            String address = cluster.url(0).replace("http://", "");
            String closedAddress = "127.0.0.1:" + NodeUnderTest.freePorts(1).getFirst();
            String url =
                    proxy(
                            cluster.api(0),
                            path -> path.replace("/v1/kv-export/b?", "/broken?"),
                            body ->
                                    body.replace(address, closedAddress)
                                            .replace(
                                                    "{\"count\":1}",
                                                    "{\"count\":2}\n{\"status\":404,\"key\":\"gone\"}"));
            assertThat(run("export-all", dump, "--url", url).err())
                    .contains("[1/2] a", "not-found");
            assertThat(Objects.requireNonNull(ExportIndex.load(dump)).properties())
                    .containsOnlyKeys("a");
            Files.delete(dump.resolve("1-a.jsonl"));
            cluster.run(0, "put", "0", "k", "v").assertSuccess();

            CliResult resumed = cluster.run(0, "export-all", dump);

            assertThat(resumed.err())
                    .contains("had no value when they were read: 1 (a/gone)", "exported all");
            for (String bucket : List.of("a", "b", "0")) {
                assertThat(lines(dump, bucket, false)).hasSize(1);
            }
        }
    }

    @Test
    void exportWithMemberDownRequiresAllowMissing() throws Exception {
        Path dump = directory.resolve("dump");
        try (EmbeddedCluster cluster = cluster("three", 3)) {
            IntStream.range(0, 10)
                    .forEach(i -> cluster.run(0, "put", "b", "k" + i, "v").assertSuccess());
            cluster.run(0, "put", "--strong", "b", "k", "v").assertSuccess();
            cluster.kill(2);
            await(
                    "n3 is down",
                    () ->
                            !cluster.api(0)
                                    .getJson("/v1/cluster")
                                    .at("/members/2/reachable")
                                    .asBoolean());

            assertThat(cluster.run(0, "export-all", dump).err())
                    .contains("unreachable: n3", "--allow-missing");
            CliResult allowed = cluster.run(0, "export-all", dump, "--allow-missing");

            allowed.assertSuccess();
            assertThat(allowed.err()).contains("members that were not read", ": 1 (n3)");
            assertThat(lines(dump, "b", false)).hasSize(10);
            assertThat(lines(dump, "b", true)).hasSize(1);

            setProperties(cluster, "single?forget=earlier-n", "{\"n\":1}");
            IntStream.range(0, 10).forEach(i -> cluster.run(0, "put", "single", "k" + i, "v"));
            CliResult lossy =
                    cluster.run(0, "export-all", directory.resolve("lossy"), "--allow-missing");
            assertThat(lossy.status()).isEqualTo(1);
            assertThat(lossy.err()).contains(": 1 (single)", "incomplete: ");
        }
    }

    @Test
    void oneOfTwoReplicasIsEnoughUnlessWIsOneOrNIsBeingRaised() throws Exception {
        try (EmbeddedCluster cluster = cluster("three", 3)) {
            cluster.awaitSafe();
            setProperties(cluster, "pair?forget=earlier-n", "{\"n\":2}");
            setProperties(cluster, "raised?forget=earlier-n", "{\"n\":1}");
            setProperties(cluster, "weak?forget=earlier-n", "{\"n\":2,\"w\":1}");
            cluster.run(0, "put", "weak", "k", "v", "--w=all").assertSuccess();
            for (int i = 0; i < 60; i++) {
                cluster.run(0, "put", "pair", "k" + i, "v", "--w=all").assertSuccess();
                cluster.run(0, "put", "raised", "k" + i, "v").assertSuccess();
            }
            cluster.kill(2);
            await("n3 is down", () -> !cluster.api(0).status().members().get(2).reachable());
            setProperties(cluster, "raised", "{\"n\":2}");

            for (int node = 0; node < 2; node++) {
                Path dump = directory.resolve("dump" + node);
                CliResult export = cluster.run(node, "export-all", dump, "--allow-missing");

                assertThat(export.status()).isEqualTo(1);
                assertThat(dump.resolve("omitted.txt"))
                        .content()
                        .isEqualTo(
                                "missing-member n3\nincomplete-bucket raised\nincomplete-bucket weak\n");
                assertThat(lines(dump, "pair", false)).hasSize(60);
            }
        }
    }

    @Test
    void missingShardWithOnlyCopiesIsNeverOmittedSilently() throws Exception {
        try (EmbeddedCluster cluster = cluster("three", 3)) {
            setProperties(cluster, "single?forget=earlier-n", "{\"n\":1}");
            cluster.run(0, "put", "b", "k", "v", "--w", "all").assertSuccess();
            cluster.stop(2);
            Files.move(directory.resolve("three/n3/shard-0"), directory.resolve("gone"));
            cluster.start(2);
            await("n3 reports the loss", () -> cluster.api(0).membersWithLosses().contains("n3"));
            await(
                    "n3 is refilled",
                    () -> cluster.run(0, "export", "b", "--r", "all").status() == 0);

            assertThat(cluster.run(0, "export", "b").err()).contains("warning: n3 has lost data");
            assertThat(cluster.run(0, "export", "single").status()).isEqualTo(1);
            assertThat(cluster.run(0, "export-all", directory.resolve("dump")).err())
                    .contains("whole buckets: 1 (n3)", "incomplete: ");

            cluster.run(0, "drop", "single", "--yes").assertSuccess();
        }
    }

    @Test
    void exportNeedsOnlyThePrimariesThatOverlapAHighW() throws Exception {
        try (EmbeddedCluster cluster = cluster("three", 3)) {
            setProperties(cluster, "b", "{\"r\":1,\"w\":3}");
            cluster.run(0, "put", "b", "k", "v").assertSuccess();
            cluster.stop(1);
            cluster.stop(2);

            CliResult export = cluster.run(0, "export", "b");

            assertThat(export.status()).as(export.err()).isZero();
            assertThat(export.out()).contains("\"key\":\"k\"");
        }
    }

    private static byte[] backUp(EmbeddedCluster cluster, int node) {
        ByteArrayOutputStream out = new ByteArrayOutputStream();
        CliResult result = CliResult.runWithOutput(out, "backup", "-", "--url", cluster.url(node));
        assertThat(result.status()).as(result.err()).isZero();
        return out.toByteArray();
    }

    @Test
    void backupsOfThreeNodesAreMergedAndImportedIntoSingleNodeCluster() throws Exception {
        Path dump = directory.resolve("dump");
        Path n1 = directory.resolve("n1.zip");
        Path n2 = directory.resolve("n2.zip");
        byte[] stale;
        try (EmbeddedCluster cluster = cluster("three", 3)) {
            setProperties(cluster, "single?forget=earlier-n", "{\"n\":1}");
            await(
                    "n3 has the bucket's properties",
                    () -> cluster.api(2).bucketProperties("single").path("n").asInt() == 1);
            IntStream.range(0, 20)
                    .forEach(i -> cluster.run(0, "put", "single", "k" + i, "v").assertSuccess());
            for (String key : List.of("deleted", "changed")) {
                cluster.run(0, "put", "b", key, "old", "--w", "all").assertSuccess();
                cluster.run(0, "put", "--strong", "b", key, "old").assertSuccess();
            }
            stale = backUp(cluster, 2);
            cluster.run(0, "delete", "b", "deleted", "--w", "all").assertSuccess();
            cluster.run(0, "put", "b", "changed", "sibling", "--w", "all").assertSuccess();
            cluster.run(0, "delete", "--strong", "b", "deleted").assertSuccess();
            cluster.run(0, "put", "--strong", "b", "changed", "new").assertSuccess();
            Files.write(n1, backUp(cluster, 0));
            Files.write(n2, backUp(cluster, 1));
        }

        assertThat(run("export-all", dump, "--from-backups", n1, n2).err())
                .contains("no backup of [n3]");
        assertThat(
                        run(
                                        "export-all",
                                        directory.resolve("lossy"),
                                        "--allow-missing",
                                        "--from-backups",
                                        n1,
                                        n2)
                                .err())
                .contains("(single: ", "incomplete: ");
        withInput(stale, "export-all", dump, "--from-backups", "-", n1, n2).assertSuccess();

        try (EmbeddedCluster cluster = cluster("one", 1)) {
            cluster.run(0, "import-all", dump).assertSuccess();
            assertThat(cluster.run(0, "keys", "single").assertSuccess()).hasLineCount(20);
            assertThat(cluster.api(0).bucketProperties("single").path("n").asInt()).isEqualTo(1);
            assertThat(cluster.run(0, "export", "b").assertSuccess())
                    .hasLineCount(2)
                    .contains("\"old\"", "\"sibling\"", "\"version\"");
            assertThat(cluster.run(0, "export", "b", "--strong").assertSuccess())
                    .hasLineCount(1)
                    .contains("\"new\"");
        }
    }

    @Test
    void restoreReadsStandardInputAndOverwritesOnlyUnfinishedRestore() throws Exception {
        byte[] backup;
        try (EmbeddedCluster cluster = cluster("one", 1)) {
            withInput("v".getBytes(UTF_8), "put", "b", "k", "@-", "--url", cluster.url(0))
                    .assertSuccess();
            backup = backUp(cluster, 0);
        }
        Path data = Files.createDirectories(directory.resolve("restored/n1"));
        Object[] restore = {"restore", "--whole-cluster", "--id=n1", "--data", data, "-"};
        Files.writeString(data.resolve("pod-id"), "n1");
        Files.writeString(
                Files.createDirectory(data.resolve("shard-0")).resolve("data.mdb"), "half");
        assertThat(withInput(backup, restore).err()).contains("is not empty: it contains shard-0");
        Files.createFile(data.resolve("restore.unfinished"));
        assertThat(withInput(new byte[100], restore).err())
                .contains("standard input is not a complete backup: it is truncated");

        withInput(backup, restore).assertSuccess();

        assertThat(data).isDirectoryNotContaining("glob:**/restore.*");
        Files.createFile(data.resolve("restore.unfinished"));
        assertThat(withInput(backup, restore).err()).contains("is not empty");
        byte[] state = exportedState(data);
        assertThat(withInput(state, "recover", "--data", data, "--with", "-").err())
                .contains("belongs to n1, and so does");
        try (EmbeddedCluster cluster = cluster("restored", 1)) {
            assertThat(cluster.run(0, "get", "b", "k").assertSuccess()).isEqualTo("v");
        }
    }

    @Test
    void aRestoreThatCannotWriteNamesTheCause() throws Exception {
        Path backup = directory.resolve("n1.zip");
        try (EmbeddedCluster cluster = cluster("one", 1)) {
            for (int i = 0; i < 16; i++) {
                cluster.run(0, "put", "b", "k" + i, RandomText.of(500_000)).assertSuccess();
            }
            Files.write(backup, backUp(cluster, 0));
        }
        Path data = directory.resolve("restored");
        List<String> command =
                new ArrayList<>(List.of("bash", "-c", "ulimit -f 2048 && exec \"$@\"", "bash"));
        command.addAll(ArchivedClasses.javaCommand());
        command.addAll(
                List.of(
                        "coterie.cli.Main",
                        "restore",
                        "--whole-cluster",
                        "--id=n1",
                        "--data=" + data,
                        backup.toString()));

        Process restore = new ProcessBuilder(command).redirectErrorStream(true).start();

        assertThat(new String(restore.getInputStream().readAllBytes(), UTF_8))
                .contains("not-restored: cannot write to " + data, "size limit")
                .doesNotContain("LMDB", "error code");
        assertThat(restore.waitFor()).isEqualTo(1);
    }

    private static byte[] exportedState(Path data) {
        ByteArrayOutputStream out = new ByteArrayOutputStream();
        CliResult.runWithOutput(out, "recover", "--data", data.toString(), "--export", "-")
                .assertSuccess();
        return out.toByteArray();
    }
}
