package coterie.cli;

import static org.assertj.core.api.Assertions.assertThat;

import coterie.cli.api.ApiClient;
import coterie.cli.api.ResponseJson;
import coterie.cli.testkit.CliResult;
import coterie.cli.testkit.NodeUnderTest;
import coterie.cli.testkit.PartitionableCluster;
import coterie.config.Settings;
import coterie.ring.NodeId;
import coterie.server.HostContext;
import coterie.server.local.LocalCluster;
import java.io.IOException;
import java.io.OutputStream;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Arrays;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import tools.jackson.databind.JsonNode;

/** The commands, run against a cluster of three nodes in this process. */
class CommandsTest {

    @TempDir private static Path directory;

    private static LocalCluster cluster;

    @BeforeAll
    static void startCluster() throws Exception {
        HostContext host =
                new HostContext(
                        1,
                        "test",
                        error -> {
                            throw new IllegalStateException(error);
                        });
        cluster =
                new LocalCluster(
                        3,
                        NodeUnderTest.freePorts(3).getFirst(),
                        Files.createDirectory(directory.resolve("cluster")),
                        Settings.defaults(),
                        host);
        cluster.start();
    }

    @AfterAll
    static void stopCluster() throws Exception {
        cluster.stop();
    }

    private static CliResult run(String... arguments) {
        String[] withUrl = Arrays.copyOf(arguments, arguments.length + 2);
        withUrl[arguments.length] = "--url";
        withUrl[arguments.length + 1] = cluster.urls().getFirst();
        return CliResult.run(withUrl);
    }

    @Test
    void putGetAndDeleteRoundTrip() {
        assertThat(run("put", "b", "k", "grüße").status()).isZero();
        assertThat(run("get", "b", "k")).isEqualTo(new CliResult(0, "grüße", ""));
        assertThat(run("get", "b", "k", "--r", "all", "--n", "3").status()).isZero();
        assertThat(run("get", "b", "k", "--replica", "n2").out()).isEqualTo("grüße");
        assertThat(run("delete", "b", "k").status()).isZero();
        assertThat(run("get", "b", "k"))
                .isEqualTo(new CliResult(1, "", "not-found: the value under 'b/k' was deleted\n"));
    }

    @Test
    void bucketsAreListedWithTheirProperties() {
        run("put", "listed", "k", "v").assertSuccess();

        PartitionableCluster.await(
                "the bucket is listed", () -> run("buckets").assertSuccess().contains("listed"));
        assertThat(run("buckets").assertSuccess())
                .startsWith("BUCKET")
                .containsPattern("listed +ordinary +3 +quorum +quorum +strict +siblings");
    }

    @Test
    void helpAndVersionAreCommandsToo() {
        assertThat(CliResult.run("help").assertSuccess())
                .isEqualTo(CliResult.run("--help").assertSuccess())
                .contains("Read and write data:");
        assertThat(CliResult.run("help", "token", "create").assertSuccess())
                .startsWith("Usage: coterie token create");
        assertThat(CliResult.run("version").assertSuccess())
                .isEqualTo(CliResult.run("--version").assertSuccess());
    }

    @Test
    void helpListsEveryCommand() {
        String help = CliResult.run("--help").assertSuccess();

        assertThat(Main.commands().getSubcommands().values())
                .filteredOn(command -> !command.getCommandSpec().usageMessage().hidden())
                .allMatch(command -> help.contains("  " + command.getCommandName() + " "));
    }

    @Test
    void aMistypedCommandGetsASuggestion() {
        assertThat(CliResult.run("stauts"))
                .isEqualTo(
                        new CliResult(
                                2,
                                "",
                                """
                                coterie: unknown command 'stauts'; did you mean 'status'?
                                Try 'coterie --help'.
                                """));
        assertThat(CliResult.run("help", "gte").err()).contains("did you mean 'get'?");
        assertThat(CliResult.run("token", "lst").err())
                .contains("did you mean 'list'?", "'coterie token --help'");
        assertThat(CliResult.run("frobnicate").err())
                .startsWith("coterie: unknown command 'frobnicate'\n");
    }

    @Test
    void siblingsArePrintedAsADocumentAndResolvedWithItsContext() {
        run("put", "b", "s", "one");
        run("put", "b", "s", "two");
        CliResult siblings = run("get", "b", "s");
        assertThat(siblings.status()).isZero();
        assertThat(siblings.out()).contains("\"text\":\"one\"", "\"text\":\"two\"");
        String context =
                ResponseJson.parse(siblings.out().getBytes(StandardCharsets.UTF_8))
                        .get("context")
                        .asString();
        assertThat(run("put", "b", "s", "both", "--context", context).status()).isZero();
        assertThat(run("get", "b", "s").out()).isEqualTo("both");
        assertThat(run("put", "b", "other", "x", "--context", context).err())
                .startsWith("bad-request: Coterie-Context");
    }

    @Test
    void exportAndImportRestoreEveryByteAndChangeNothingTheSecondTime() throws IOException {
        Path pretty =
                Files.writeString(
                        directory.resolve("pretty"),
                        " {\"n\": 12345678901234567890.10,\n \"x\": []}\n");
        run("put", "from", "pretty", "@" + pretty, "--json");
        run("put", "from", "plain", "{\"a\":1}", "--json");
        run("put", "from", "%FF%00", "odd key");
        run("put", "from", "siblings", "one");
        run("put", "from", "siblings", "[2]", "--json");
        CliResult exported = run("export", "from");
        assertThat(exported.out().lines()).hasSize(4);
        Path file = Files.writeString(directory.resolve("export"), exported.out());

        assertThat(run("import", "to", file.toString()).err())
                .isEqualTo("imported 4: 4 stored, 0 unchanged\n");
        assertThat(run("import", "to", file.toString()).err())
                .isEqualTo("imported 4: 0 stored, 4 unchanged\n");
        assertThat(run("import", "from", file.toString()).err())
                .isEqualTo("imported 4: 0 stored, 4 unchanged\n");
        assertThat(run("get", "to", "pretty").out()).isEqualTo(Files.readString(pretty));
        assertThat(run("keys", "to").out()).isEqualTo("plain\npretty\nsiblings\n%FF\u0000\n");
        assertThat(run("get", "to", "siblings").out()).contains("\"text\":\"one\"", "\"json\":[2]");
    }

    @Test
    void importIntoLastWriteWinsBucketKeepsLatestSibling() throws IOException {
        run("put", "before", "s", "one");
        run("put", "before", "s", "two");
        Path file = Files.writeString(directory.resolve("two"), run("export", "before").out());
        byte[] properties = "{\"conflict\":\"last-write-wins\"}".getBytes(StandardCharsets.UTF_8);
        Map<String, String> json = Map.of("Content-Type", "application/json");
        assertThat(
                        new ApiClient(cluster.urls().getFirst())
                                .request("PUT", "/v1/buckets/latest", json, properties)
                                .status())
                .isEqualTo(200);

        assertThat(run("import", "latest", file.toString()).err())
                .isEqualTo("imported 1: 1 stored, 0 unchanged\n");
        assertThat(run("get", "latest", "s").out()).isEqualTo("two");
        assertThat(run("import", "latest", file.toString()).err())
                .isEqualTo("imported 1: 0 stored, 1 unchanged\n");
    }

    @Test
    void plainObjectsAreImportedByKeyField() throws IOException {
        String lines = "{\"id\":\"a\",\"v\":1.50}\n\n{\"id\":7}\r\n";
        Path file = Files.writeString(directory.resolve("objects"), lines);
        assertThat(run("import", "objects", file.toString(), "--key-field", "id").status())
                .isZero();
        assertThat(run("get", "objects", "a").out()).isEqualTo("{\"id\":\"a\",\"v\":1.50}");
        assertThat(run("get", "objects", "7").out()).isEqualTo("{\"id\":7}");
        assertThat(run("import", "objects", file.toString(), "--key-field", "id").err())
                .isEqualTo("imported 2: 0 stored, 2 unchanged\n");
        CliResult noField = run("import", "objects", file.toString(), "--key-field", "name");
        assertThat(noField.status()).isEqualTo(1);
        assertThat(noField.err()).contains("bad-line: line", "'name'");
        assertThat(run("import", "objects", file.toString()).err()).contains("--key-field");
    }

    @Test
    void importStopsAtFirstInvalidLineAndReportsIt() throws IOException {
        StringBuilder lines = new StringBuilder();
        for (int i = 1; i <= 60; i++) {
            lines.append("{\"bucket\":\"b\",\"key\":\"k").append(i).append("\",\"siblings\":[");
            lines.append("{\"contentType\":\"text/plain\",\"text\":\"v\"}]}\n");
        }
        String good = lines.toString();
        Path file =
                Files.writeString(
                        directory.resolve("bad"),
                        good + "{\"id\":1}\n{\"id\":2}\nno json\n" + good);
        CliResult result = run("import", "badlines", file.toString());
        assertThat(result.status()).isEqualTo(1);
        assertThat(result.err())
                .isEqualTo(
                        """
                        imported 60: 60 stored, 0 unchanged
                        bad-line: line 61 is not an object document; for other objects use --key-field
                        """);
        Path plain = Files.writeString(directory.resolve("plain"), "{\"id\":1}\n".repeat(40));
        assertThat(run("import", "plainlines", plain.toString()).err())
                .startsWith("imported 0: ")
                .contains("bad-line: line 1 ");
        assertThat(run("keys", "plainlines").out()).isEmpty();
    }

    @Test
    void importReportsFirstLineThatClusterRejects() throws IOException {
        String line = "{\"id\":\"%s\"}\n";
        StringBuilder lines = new StringBuilder(line.formatted("k"));
        for (int i = 0; i < 50; i++) {
            lines.append(line.formatted("x".repeat(401 + i)));
        }
        Path file = Files.writeString(directory.resolve("long"), lines);
        for (int round = 0; round < 5; round++) {
            assertThat(run("import", "long", file.toString(), "--key-field", "id").err())
                    .contains("key-too-long: a key of 401 bytes");
        }
    }

    @Test
    void importReportsProgress() throws IOException {
        StringBuilder lines = new StringBuilder();
        for (int i = 0; i < 1_000; i++) {
            lines.append("{\"id\":").append(i).append("}\n");
        }
        Path file = Files.writeString(directory.resolve("thousand"), lines);
        assertThat(run("import", "thousand", file.toString(), "--key-field", "id").err())
                .isEqualTo("imported 1000 so far\nimported 1000: 1000 stored, 0 unchanged\n");
    }

    @Test
    void theClusterIsPrintedAsTables() {
        assertThat(run("status").out())
                .contains("ID", "n1", "active", cluster.urls().get(2).substring(7));
        assertThat(run("status").out()).contains("UNVERIFIED PARTITIONS", "LAST FULL COMPARISON");
        assertThat(run("ring").out()).contains("PREFERENCE LIST", "n1 n2 n3");
        assertThat(run("status", "--json").out()).startsWith("{\"cluster\"");
    }

    @Test
    void commandsReportFailureToWriteStandardOutput() {
        run("put", "full", "k", "value");
        OutputStream fullDisk =
                new OutputStream() {
                    @Override
                    public void write(int b) throws IOException {
                        throw new IOException("no space");
                    }
                };
        String url = cluster.urls().getFirst();
        List<List<String>> commands =
                List.of(
                        List.of("export", "full", "--url", url),
                        List.of("get", "full", "k", "--url", url),
                        List.of("keys", "full", "--url", url),
                        List.of("status", "--url", url),
                        List.of("ring", "--json", "--url", url),
                        List.of("--version"),
                        List.of("export", "--help"));
        for (List<String> command : commands) {
            CliResult result = CliResult.runWithOutput(fullDisk, command.toArray(String[]::new));
            assertThat(result.status()).as("%s", command).isEqualTo(1);
            assertThat(result.err())
                    .as("%s", command)
                    .startsWith("output-failed: ")
                    .hasLineCount(1);
        }
    }

    @Test
    void invalidArgumentsProduceSpecificErrors() {
        assertThat(run("get", "b").status()).isEqualTo(2);
        assertThat(run("get", "b", "50%").status()).isEqualTo(2);
        assertThat(run("get", "b", "k", "--frobnicate").err())
                .contains("unknown option '--frobnicate'");
        assertThat(CliResult.run("frobnicate").status()).isEqualTo(2);
        assertThat(CliResult.run().status()).isEqualTo(2);
        assertThat(
                        CliResult.run(
                                "serve", "--id", "n9", "--data", "d", "--peer", "h:1", "--standby"))
                .isEqualTo(new CliResult(2, "", "coterie: --standby 'true' requires --join\n"));
        assertThat(CliResult.run("serve", "--anti-entropy.intervall", "5m").err())
                .contains("--anti-entropy.interval");
        for (String url :
                new String[] {"nonsense", "127.0.0.1:8101", "ftp://x", "http://", "a b"}) {
            CliResult result = CliResult.run("get", "b", "k", "--url", url);
            assertThat(result.status()).as(url).isEqualTo(2);
            assertThat(result.err()).startsWith("coterie: --url '" + url + "' is not http://");
        }
        assertThat(CliResult.run("serve", "--config", "/nope.yaml"))
                .isEqualTo(
                        new CliResult(
                                2,
                                "",
                                "coterie: config file /nope.yaml cannot be read: there is no such"
                                        + " file or directory\n"));
        assertThat(run("put", "b", "k", "@/nope").err())
                .startsWith("coterie: cannot read @/nope: there is no such file");
        CliResult unreachable =
                CliResult.run(
                        "get",
                        "b",
                        "k",
                        "--url",
                        "http://127.0.0.1:" + NodeUnderTest.freePorts(1).getFirst());
        assertThat(unreachable.status()).isEqualTo(1);
        assertThat(unreachable.err()).startsWith("unreachable: http://127.0.0.1:");
        assertThat(run("get", "b", "k", "--r", "4").err())
                .startsWith("invalid-quorum: Coterie-R is 4");
    }

    @Test
    void requestedRepairRoundComparesEveryPartitionWithEveryPeer() {
        ApiClient client = new ApiClient(cluster.urls().getFirst());
        int round =
                ResponseJson.parse(
                                client.request("POST", "/v1/anti-entropy", Map.of(), null)
                                        .requireSuccess()
                                        .body())
                        .get("round")
                        .asInt();
        PartitionableCluster.await(
                "the round is over",
                () -> {
                    JsonNode status = ResponseJson.parse(client.get("/v1/anti-entropy").body());
                    return status.get("round").asInt() == round
                            && !status.get("running").asBoolean()
                            && status.get("exchangesDone").asInt() == 2 * 64;
                });
    }

    @Test
    void killedNodeFailsWritesToAllReplicasAndRestartsWithItsData() throws Exception {
        NodeId third = new NodeId("n3");
        run("put", "b", "before", "x", "--w", "3");
        cluster.kill(third);
        assertThat(cluster.runningServer(third)).isNull();
        assertThat(run("put", "b", "during", "y").status()).isZero();
        CliResult writeToAll = run("put", "b", "during", "z", "--w", "3");
        cluster.start(third);
        assertThat(writeToAll.err()).startsWith("quorum-not-met: ");
        assertThat(
                        CliResult.run(
                                        "get",
                                        "b",
                                        "before",
                                        "--replica",
                                        "n3",
                                        "--url",
                                        cluster.urls().get(2))
                                .out())
                .isEqualTo("x");
        assertThat(CliResult.run("get", "b", "during", "--url", cluster.urls().get(2)).status())
                .isZero();
    }
}
