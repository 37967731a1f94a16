package coterie.cli;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import com.sun.net.httpserver.HttpServer;
import coterie.cli.admin.RingChangeWatcher;
import coterie.cli.api.ApiClient;
import coterie.cli.api.DynamoClient;
import coterie.cli.api.KeySpacePath;
import coterie.cli.testkit.CliResult;
import coterie.cli.testkit.EmbeddedCluster;
import coterie.cli.testkit.RandomText;
import coterie.cli.transfer.ExportIndex;
import coterie.cli.transfer.ImportCommand;
import coterie.cli.transfer.lines.ImportTarget;
import coterie.config.SettingSources;
import coterie.document.ChangeDocument;
import coterie.document.PlanDocument;
import coterie.ring.ClusterId;
import coterie.ring.NodeId;
import coterie.ring.RingChange;
import java.io.ByteArrayInputStream;
import java.io.IOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.ServerSocket;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.IntSupplier;
import java.util.function.UnaryOperator;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.MethodOrderer;
import org.junit.jupiter.api.Order;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.TestInstance;
import org.junit.jupiter.api.TestMethodOrder;
import org.junit.jupiter.api.io.TempDir;

/** Tests that a command either does all of its work or reports why it could not. */
@Tag("ci")
@TestInstance(TestInstance.Lifecycle.PER_CLASS)
@TestMethodOrder(MethodOrderer.OrderAnnotation.class)
class CommandEdgeCasesTest {

    private final List<HttpServer> proxies = new ArrayList<>();
    private Path directory;
    private EmbeddedCluster cluster;
    private List<ApiClient> nodes;

    @BeforeAll
    void start(@TempDir Path temporary) throws Exception {
        directory = temporary;
        cluster =
                new EmbeddedCluster(directory.resolve("nodes"), 3, new SettingSources())
                        .awaitClusterId();
        nodes = List.of(cluster.api(0), cluster.api(1), cluster.api(2));
    }

    @AfterAll
    void stop() {
        proxies.forEach(proxy -> proxy.stop(0));
        cluster.close();
    }

    private CliResult run(Object... arguments) {
        return cluster.run(0, arguments);
    }

    private static String assertFailure(CliResult result) {
        assertThat(result.status()).as(result.err()).isEqualTo(1);
        return result.err();
    }

    private void setProperties(String bucket, String json) {
        nodes.getFirst()
                .request("PUT", "/v1/buckets/" + bucket, Map.of(), json.getBytes(UTF_8))
                .requireSuccess();
    }

    private Path file(String text) throws IOException {
        return Files.writeString(Files.createTempFile(directory, "input", ""), text);
    }

    private String proxy(IntSupplier node, UnaryOperator<String> rewriteBody) throws IOException {
        HttpServer proxy =
                HttpServer.create(new InetSocketAddress(InetAddress.getLoopbackAddress(), 0), 0);
        proxy.createContext(
                "/",
                exchange -> {
                    byte[] body = exchange.getRequestBody().readAllBytes();
                    ApiClient.ApiResponse response =
                            nodes.get(node.getAsInt())
                                    .request(
                                            exchange.getRequestMethod(),
                                            exchange.getRequestURI().toString(),
                                            Map.of(),
                                            body.length == 0 ? null : body);
                    exchange.getResponseHeaders().set("Connection", "close");
                    exchange.getResponseHeaders().set("Coterie-Cluster", "c");
                    exchange.sendResponseHeaders(response.status(), 0);
                    exchange.getResponseBody()
                            .write(
                                    rewriteBody
                                            .apply(new String(response.body(), UTF_8))
                                            .getBytes(UTF_8));
                    exchange.close();
                });
        proxy.start();
        proxies.add(proxy);
        return "http://127.0.0.1:" + proxy.getAddress().getPort();
    }

    @Test
    void keysStoredOnSingleReplicaAreListedExportedAndDeleted() {
        setProperties("single", "{\"r\":1,\"w\":1}");
        for (int i = 0; i < 12; i++) {
            nodes.getFirst()
                    .request("PUT", "/v1/kv/single/" + i, Map.of("Coterie-N", "1"), new byte[1])
                    .requireSuccess();
            nodes.getFirst()
                    .request("PUT", "/v1/kv/usual/" + i, Map.of("Coterie-N", "1"), new byte[1])
                    .requireSuccess();
        }

        assertThat(run("keys", "single").assertSuccess()).hasLineCount(12);
        assertThat(run("export", "single").assertSuccess()).hasLineCount(12);
        assertThat(run("drop", "usual", "--yes").assertSuccess()).contains("12 ordinary");
        for (int i = 0; i < 6; i++) {
            nodes.getFirst()
                    .request("PUT", "/v1/kv/single/late" + i, Map.of("Coterie-N", "1"), new byte[1])
                    .requireSuccess();
            run("delete", "single", "late" + i).assertSuccess();
            assertThat(assertFailure(run("get", "single", "late" + i, "--r=all")))
                    .contains("not-found");
        }
    }

    @Test
    void dropWarnsOfAPartialPage() throws IOException {
        String url =
                proxy(() -> 0, body -> body.replace("\"deleted\"", "\"partial\":true,\"deleted\""));

        assertThat(CliResult.run("drop", "partial", "--prefix=k", "--yes", "--url", url).err())
                .contains("keys may survive");
    }

    @Test
    void compactionReclaimsSpaceOfRecentlyDeletedKeys() {
        for (int i = 0; i < 8; i++) {
            nodes.getFirst()
                    .request(
                            "PUT",
                            "/v1/kv/large/" + i,
                            Map.of("Coterie-W", "all"),
                            RandomText.of(500_000).getBytes(UTF_8))
                    .requireSuccess();
        }
        // A backup moves the values from the commit log into the data files.
        run("backup", directory.resolve("n1.zip")).assertSuccess();
        run("drop", "large", "--yes", "--w=all").assertSuccess();

        assertThat(run("compact", "n1").assertSuccess()).contains("MiB");
    }

    @Test
    void importAppliesBucketTtlLikeNormalWrite() throws IOException {
        Path rows = file("id,price\ntea,4\nmilk,2\n");
        for (String option : List.of("--w=all", "--strong")) {
            setProperties("prices", "{\"ttl\":\"25h\"}");
            Object[] command = {"import", "prices", rows, "--key-field=id", option};
            run(command).assertSuccess();
            assertThat(run(command).err()).contains("2 stored");
            setProperties("prices", "{}");
            assertThat(run(command).err()).contains("2 stored");
            assertThat(run(command).err()).contains("2 unchanged");
        }
    }

    @Test
    void overlappingImportsLeaveOneValue() throws Exception {
        byte[] lines =
                IntStream.range(0, 50)
                        .mapToObj(i -> "{\"key\":\"" + i + "\",\"siblings\":[{\"json\":1}]}\n")
                        .collect(Collectors.joining())
                        .getBytes(UTF_8);
        try (ExecutorService threads = Executors.newVirtualThreadPerTaskExecutor()) {
            List<Future<Integer>> runs = new ArrayList<>();
            for (ApiClient node : nodes.subList(0, 2)) {
                ImportTarget target =
                        new ImportTarget(node, KeySpacePath.ORDINARY, "twice", Map.of(), false);
                runs.add(
                        threads.submit(() ->
                                new ImportCommand()
                                        .importFrom(new ByteArrayInputStream(lines), target)));
            }
            for (Future<Integer> run : runs) {
                assertThat(run.get()).isZero();
            }
        }

        assertThat(run("export", "twice").assertSuccess().lines())
                .hasSize(50)
                .allSatisfy(line -> assertThat(line).containsOnlyOnce("\"dot\":"));
    }

    @Test
    void expiredAndInvalidLinesAreNotCountedAsStored() throws IOException {
        Path lines =
                file(
"""
{"key":"a","siblings":[{"json":1,"expiresAt":"2001-01-01T00:00:00.000Z"}]}
{"key":"b","siblings":[]}
{"key":"c","siblings":[{"json":1},2]}
""");

        assertThat(assertFailure(run("import", "none", lines, "--continue")))
                .contains("imported 0: 0 stored, 0 unchanged, 1 expired, 2 refused");
    }

    @Test
    void importAllSupportsContinueAndReportsMissingIndex() throws IOException {
        Path dump = Files.createDirectory(directory.resolve("dump"));
        Files.writeString(dump.resolve("1-bad.jsonl"), "{}\n");
        Files.writeString(
                dump.resolve("2-good.jsonl"), "{\"key\":\"k\",\"siblings\":[{\"json\":1}]}\n");
        assertThat(assertFailure(run("import-all", dump))).contains("export.json is missing");
        assertThat(assertFailure(run("export-all", dump))).contains("without their export.json");
        ExportIndex.begin(
                        "other",
                        Map.of(),
                        List.of(
                                new ExportIndex.BucketPart("bad", false),
                                new ExportIndex.BucketPart("good", false)))
                .save(dump, 2, null, 0);

        for (int run = 0; run < 2; run++) {
            assertThat(assertFailure(run("import-all", dump, "--continue")))
                    .contains("1 refused", "incomplete");
        }
        assertThat(run("get", "good", "k").assertSuccess()).isEqualTo("1");
    }

    /** All new clusters with the same members have the same id at first. */
    @Test
    void importAllDoesNotMistakeANewClusterForTheSource() throws IOException {
        Path dump = Files.createDirectory(directory.resolve("early"));
        String id = nodes.getFirst().clusterId();
        String bootstrapId =
                ClusterId.of(cluster.localCluster().nodes(), nodes.getFirst().status().partitions())
                        .value();
        Files.createFile(dump.resolve("1-empty.jsonl"));
        Files.writeString(dump.resolve("2-bad.jsonl"), "{}\n");
        ExportIndex.begin(
                        bootstrapId,
                        Map.of(),
                        List.of(
                                new ExportIndex.BucketPart("empty", false),
                                new ExportIndex.BucketPart("bad", false)))
                .save(dump, 2, null, 0);
        long floor = nodes.getFirst().getJson("/v1/cluster/fencing-floor").path("floor").asLong();
        AtomicInteger earlyResponses = new AtomicInteger(10);
        String newCluster =
                proxy(
                        () -> 0,
                        body ->
                                body.contains(id) && earlyResponses.getAndDecrement() > 0
                                        ? body.replace(id, bootstrapId)
                                        : body);

        CliResult result = CliResult.run("import-all", dump.toString(), "--url=" + newCluster);

        assertThat(assertFailure(result)).contains("[2/2] bad");
        assertThat(nodes.getFirst().getJson("/v1/cluster/fencing-floor").path("floor").asLong())
                .isGreaterThan(floor);
        assertThat(dump.resolve("imported-into-" + id)).exists();
    }

    @Test
    void tableOrStrongKeysAreNotMistakenForEmptyBucket() {
        run("put", "accounts", "k", "v", "--strong").assertSuccess();
        new DynamoClient(nodes.getFirst())
                .call(
                        "CreateTable",
"""
{"TableName":"orders","BillingMode":"PAY_PER_REQUEST",
 "KeySchema":[{"AttributeName":"id","KeyType":"HASH"}],
 "AttributeDefinitions":[{"AttributeName":"id","AttributeType":"S"}]}
""");

        assertThat(assertFailure(run("drop", "orders", "--yes"))).contains("DynamoDB table");
        assertThat(assertFailure(run("export", "orders"))).contains("DynamoDB table");
        assertThat(run("keys", "orders").err()).contains("DynamoDB table");
        assertThat(run("keys", "accounts").err()).contains("add --strong");
    }

    @Test
    void commandsVerifyMemberIdentityBehindTunnelOrLoadBalancer() throws IOException {
        UnaryOperator<String> replaceAddressesWithN3 =
                body -> body.replaceAll("127.0.0.1:\\d+", cluster.url(2).replace("http://", ""));
        String tunnel = "--url=" + proxy(() -> 0, replaceAddressesWithN3);
        AtomicInteger requestCount = new AtomicInteger();
        String balancer =
                "--url=" + proxy(() -> requestCount.incrementAndGet() % 2, replaceAddressesWithN3);

        CliResult compactAll = CliResult.run("compact", tunnel);
        assertThat(assertFailure(compactAll))
                .contains("leads to another node", "not compacted: n2\n");
        assertThat(compactAll.out()).contains("n1 has reclaimed", "n3 has reclaimed");
        CliResult.run("compact", "n2", tunnel + "," + cluster.url(1)).assertSuccess();
        assertThat(assertFailure(CliResult.run("compact", balancer)))
                .contains("not compacted: n1, n2");
        CliResult status = CliResult.run("status", tunnel);
        assertThat(status.assertSuccess()).containsPattern("RECLAIMABLE\nn1 .*\nn3 ");
        assertThat(status.err()).contains("only to n2");
        assertThat(CliResult.run("top", "--count=1", "--interval=100ms", tunnel).err())
                .contains("only to n2");
    }

    @Test
    void statusWaitsUntilTheClusterIsSafeOrFails() throws IOException {
        AtomicInteger unsafeResponses = new AtomicInteger(Integer.MAX_VALUE);
        String url =
                proxy(
                        () -> 0,
                        body ->
                                body.startsWith("{\"verdict\"")
                                        ? "{\"verdict\":\"%s\",\"reasons\":[]}"
                                                .formatted(
                                                        unsafeResponses.getAndDecrement() > 0
                                                                ? "degraded"
                                                                : "safe")
                                        : body);

        CliResult late = CliResult.run("status", "--wait-safe=1s", "--url=" + url);
        assertThat(late.status()).isOne();
        assertThat(late.out()).startsWith("health: degraded");
        assertThat(CliResult.run("status", "--json", "--url=" + url).assertSuccess())
                .contains("\"verdict\":\"degraded\"");

        unsafeResponses.set(1);
        assertThat(CliResult.run("status", "--wait-safe=3m", "--url=" + url).assertSuccess())
                .startsWith("health: safe");
    }

    @Test
    void statusDoesNotWaitForAMemberThatSentNoSafetyReport() throws IOException {
        try (ServerSocket frozen = new ServerSocket(0, 8, InetAddress.getLoopbackAddress())) {
            String n2 = cluster.url(1).replace("http://", "");
            String url =
                    proxy(
                            () -> 0,
                            body ->
                                    body.replace(n2, "127.0.0.1:" + frozen.getLocalPort())
                                            .replace(
                                                    "n2\",\"state\":\"ok",
                                                    "n2\",\"state\":\"timeout"));

            CliResult status = CliResult.run("status", "--url=" + url);

            assertThat(status.assertSuccess()).containsPattern("n2 +no response");
            assertThat(status.err()).as("the warning after a timeout").doesNotContain("n2");
        }
    }

    @Test
    void changeWatchToleratesProxyErrorAndLaggingMember() throws IOException {
        AtomicInteger requestCount = new AtomicInteger();
        String url =
                proxy(
                        () -> 0,
                        body ->
                                switch (requestCount.incrementAndGet()) {
                                    case 1 -> "<html>";
                                    case 2 -> body;
                                    default ->
                                            body.replaceFirst("\"epoch\":\\d+", "\"epoch\":99")
                                                    .replace("n3", "n4");
                                });
        PlanDocument plan =
                new PlanDocument(
                        99,
                        ChangeDocument.of(new RingChange.Leave(new NodeId("n3"), false)),
                        "",
                        false,
                        null,
                        null,
                        null,
                        List.of());

        assertThat(new RingChangeWatcher(new ApiClient(url), plan).awaitEnd()).isZero();
    }

    @Test
    @Order(Integer.MAX_VALUE)
    void commandsCompletePartiallyAndReportOmissionsWhenMemberIsDown() {
        setProperties("weak", "{\"w\":1}");
        setProperties("wide", "{\"n\":5}");
        run("put", "weak", "k", "v", "--w=all").assertSuccess();
        run("put", "majority", "k", "v", "--w=all").assertSuccess();
        cluster.kill(1);

        CliResult compact = run("compact");
        assertThat(assertFailure(compact)).contains("not compacted: n2");
        assertThat(compact.out()).contains("n3 has reclaimed");
        assertThat(run("drop", "majority", "--prefix=k", "--yes").assertSuccess())
                .contains("1 ordinary");
        run("drop", "wide", "--yes").assertSuccess();
        assertThat(nodes.getFirst().get("/v1/buckets/wide").header("Coterie-Earlier-N"))
                .as("the change back to the default n waits for its proof")
                .isEqualTo("5");
        assertThat(assertFailure(run("export", "weak"))).contains("--r");
        CliResult keys = run("keys", "weak");
        assertThat(keys.assertSuccess()).isEqualTo("k\n");
        assertThat(keys.err()).contains("may be missing");
    }
}
