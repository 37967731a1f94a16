package coterie.cli.transfer;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import com.sun.net.httpserver.HttpServer;
import coterie.cli.api.ApiClient;
import coterie.cli.api.DynamoClient;
import coterie.cli.api.ResponseJson;
import coterie.cli.testkit.CliResult;
import coterie.cli.testkit.EmbeddedCluster;
import coterie.cli.testkit.TestTables;
import coterie.cluster.environment.Backoff;
import coterie.config.SettingSources;
import java.io.ByteArrayInputStream;
import java.io.IOException;
import java.io.OutputStream;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.function.Function;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import java.util.zip.GZIPOutputStream;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** DynamoDB tables in {@code import}, on a cluster with access tokens. */
@Tag("ci")
class TableImportTest {

    @TempDir private static Path data;
    @AutoClose private static EmbeddedCluster cluster;
    private static ApiClient api;

    @TempDir private Path directory;

    @BeforeAll
    static void start() throws Exception {
        cluster = new EmbeddedCluster(data, 1, new SettingSources()).awaitClusterId();
        String token =
                cluster.run(0, "token", "create", "ops", "--role=admin").assertSuccess().strip();
        Files.writeString(data.resolve("token"), token);
        api = cluster.api(0).withHeader("Authorization", "Bearer " + token);
    }

    private static CliResult run(Object... arguments) {
        return cluster.run(
                0,
                Stream.concat(
                                Stream.of(arguments),
                                Stream.of("--token-file", data.resolve("token")))
                        .toArray());
    }

    private static String lines(int from, int to) {
        return IntStream.range(from, to)
                .mapToObj(TestTables::exportLine)
                .collect(Collectors.joining());
    }

    private Path writeExportFile(String name, String lines) throws IOException {
        Path file =
                Files.createDirectories(directory.resolve("id/data")).resolve(name + ".json.gz");
        try (OutputStream out = new GZIPOutputStream(Files.newOutputStream(file))) {
            out.write(lines.getBytes(UTF_8));
        }
        Files.writeString(
                directory.resolve("id/manifest-files.json"),
                "{\"itemCount\":%s,\"dataFileS3Key\":\"AWSDynamoDB/id/data/%s\"}\n"
                        .formatted(lines.lines().count(), file.getFileName()),
                StandardOpenOption.CREATE,
                StandardOpenOption.APPEND);
        return file;
    }

    @Test
    void filesOrACompleteDirectoryAreImported() throws IOException {
        TestTables.create(api, "whole", 0);
        assertThat(run("import", "--table", "whole", directory).err()).contains("no *.json.gz");
        Path first = writeExportFile("a", lines(0, 26));
        assertThat(run("import", "--table", "whole", first, writeExportFile("empty", "")).err())
                .contains("imported 26 items");
        writeExportFile("b", lines(26, 260));

        run("import", "--table", "whole", directory).assertSuccess();

        assertThat(TestTables.countItems(api, "whole")).isEqualTo(260);
        Files.delete(first);
        assertThat(run("import", "--table", "whole", directory).err())
                .contains("a.json.gz, which is missing", "name the data files");
    }

    private static void assertFails(CliResult result, int status, String... messages) {
        assertThat(result.err()).contains(messages);
        assertThat(result.status()).isEqualTo(status);
    }

    @Test
    void incompleteExportDownloadIsRejected() throws IOException {
        TestTables.create(api, "truncated", 0);
        Function<Path, CliResult> runImport = path -> run("import", "--table", "truncated", path);
        writeExportFile("a", lines(0, 2));
        Path second = writeExportFile("b", lines(2, 5));
        Path manifest = directory.resolve("id/manifest-files.json");
        runImport.apply(directory.resolve("id/data")).assertSuccess();

        Files.writeString(second, "");
        assertFails(runImport.apply(directory), 2, "b.json.gz is empty");
        assertFails(runImport.apply(second), 2, "b.json.gz is empty");
        Files.writeString(second, lines(2, 4));
        assertFails(runImport.apply(directory), 1, "b.json.gz has 2 items", "lists 3");

        Files.writeString(manifest, Files.readAllLines(manifest).getFirst());
        assertFails(runImport.apply(directory), 2, "does not list", "b.json.gz");
        Files.delete(second);
        Files.writeString(directory.resolve("id/manifest-summary.json"), "{\"itemCount\":5}");
        assertFails(runImport.apply(directory), 2, "lists 2 items", "counts 5");
        Files.writeString(manifest, "{\"itemCo");
        assertFails(runImport.apply(directory), 2, "manifest-files.json is corrupt");
        Files.delete(manifest);
        assertFails(runImport.apply(directory), 2, "no manifest-files.json", "name the data files");
    }

    /** A page with one item, and other fields before and after it. */
    private static String page(String before, int item, String after) {
        return "{%s\"Items\": [\n %s\n]%s}\n"
                .formatted(
                        before,
                        ResponseJson.parse(TestTables.exportLine(item).getBytes(UTF_8))
                                .get("Item")
                                .toPrettyString(),
                        after);
    }

    private CliResult importTexts(String table, String... texts) throws IOException {
        List<Object> arguments = new ArrayList<>(List.of("import", "--table", table));
        for (String text : texts) {
            arguments.add(Files.writeString(directory.resolve(arguments.size() + ".json"), text));
        }
        return run(arguments.toArray());
    }

    @Test
    void aScanIsImportedAndFailsUnlessItsLastPageIsGiven() throws IOException {
        TestTables.create(api, "scan", 0);
        String first = page("\"LastEvaluatedKey\":{\"p\":{\"N\":\"1\"}},", 1, "");
        String second = page("", 2, ",\"NextToken\":\"abc\"");
        String last = page("\"Count\":1,", 3, ",\"LastEvaluatedKey\":null");

        assertThat(importTexts("scan", first + second, last).status()).isZero();
        assertThat(TestTables.countItems(api, "scan")).isEqualTo(3);
        importTexts("scan", "[" + first + ",{\"Items\":[]}]").assertSuccess();
        assertFails(importTexts("scan", first), 1, "imported 1", "more pages");
        assertFails(importTexts("scan", first, second), 1, "imported 2", "more pages");
        for (int missing : List.of(1, 0)) {
            assertFails(
                    importTexts("scan", last.substring(0, last.indexOf(']') + 1 - missing)),
                    1,
                    "is not JSON");
        }
        assertFails(importTexts("scan", "{\"Items\":[\n{}]}"), 1, "Validation", "(line 2)");
    }

    @Test
    void unsupportedInputGetsTableSpecificAdvice() throws IOException {
        TestTables.create(api, "other", 0);
        for (String text : List.of("p,g\n1,tea\n", "{\"p\":1}", "$ion_1_0 {Item:{p:1.}}")) {
            CliResult result = importTexts("other", text);
            assertFails(result, 1, "aws dynamodb scan");
            assertThat(result.err()).doesNotContain("--key-field");
        }
        assertFails(importTexts("other", ""), 1, "the input is empty");
        assertFails(
                importTexts("other", "{\"Item\":" + "[".repeat(2_000) + "]".repeat(2_000) + "}"),
                1,
                "bad-line",
                "depth");
    }

    @Test
    void anInvalidItemStopsTheImportOrIsSkipped() throws IOException {
        TestTables.create(api, "partial", 0);
        Path file =
                writeExportFile(
                        "a",
                        lines(0, 2) + "{\"Item\":{}}\n{\"NewImage\":{}}\nnonsense\n" + lines(2, 5));

        CliResult stopped = run("import", "--table", "partial", file);
        assertThat(stopped.err()).contains("imported 2 items", "ValidationException", "(line 3)");
        CliResult continued = run("import", "--table", "partial", file, "--continue");

        assertThat(continued.err()).contains("imported 5 items, rejected 3");
        assertThat(List.of(stopped.status(), continued.status())).containsOnly(1);
    }

    @Test
    void usageErrorsAndMissingTableAreReported() throws IOException {
        Path file = writeExportFile("a", "");

        assertThat(run("import", "--table", "absent", file).err()).contains("ResourceNotFound");
        assertThat(run("import", "--table", "absent", file, "--strong").status()).isEqualTo(2);
        assertThat(run("import", "bucket", file, file).status()).isEqualTo(2);
    }

    @Test
    void onlyUnprocessedItemsAreRetriedUpToALimit() throws IOException {
        String unprocessed = "{\"t\":[{\"PutRequest\":" + TestTables.exportLine(1).strip() + "}]}";
        List<String> received = new CopyOnWriteArrayList<>();
        HttpServer node =
                HttpServer.create(new InetSocketAddress(InetAddress.getLoopbackAddress(), 0), 0);
        node.createContext(
                "/",
                exchange -> {
                    String request = new String(exchange.getRequestBody().readAllBytes(), UTF_8);
                    if (request.contains("RequestItems")) {
                        received.add(request);
                    }
                    int status = Map.of(2, 400, 3, 500).getOrDefault(received.size(), 200);
                    String body =
                            status == 400
                                    ? "{\"__type\":\"x#ThrottlingException\"}"
                                    : "{\"UnprocessedItems\":" + unprocessed + "}";
                    exchange.getResponseHeaders().set("Coterie-Cluster", "c");
                    exchange.sendResponseHeaders(status, 0);
                    exchange.getResponseBody().write(body.getBytes(UTF_8));
                    exchange.close();
                });
        node.start();
        DynamoClient client =
                new DynamoClient(new ApiClient("http://127.0.0.1:" + node.getAddress().getPort()));
        try (TableImport table = new TableImport(client, "t", true, new Backoff(1, 1))) {
            assertThatThrownBy(() ->
                            table.importItems(
                                    new ByteArrayInputStream(lines(0, 2).getBytes(UTF_8))))
                    .hasMessageContaining("remained unprocessed");
        } finally {
            node.stop(0);
        }
        assertThat(received)
                .hasSize(TableImport.MAX_ATTEMPTS)
                .endsWith("{\"RequestItems\":" + unprocessed + "}");
    }
}
