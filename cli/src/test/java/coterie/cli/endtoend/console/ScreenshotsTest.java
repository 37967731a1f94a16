package coterie.cli.endtoend.console;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import coterie.cli.Main;
import coterie.cli.api.ApiClient;
import coterie.cli.api.DynamoClient;
import coterie.cli.api.ResponseJson;
import coterie.cli.testkit.ArchivedClasses;
import coterie.cli.testkit.Browser;
import coterie.cli.testkit.CliResult;
import coterie.cli.testkit.NodeUnderTest;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Random;
import java.util.concurrent.Executors;
import java.util.concurrent.ScheduledExecutorService;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.condition.EnabledIfSystemProperty;
import org.junit.jupiter.api.io.TempDir;
import tools.jackson.databind.JsonNode;
import tools.jackson.databind.node.JsonNodeFactory;
import tools.jackson.databind.node.ObjectNode;

/**
 * Takes the manual's screenshots of a demonstration cluster: {@code dev} with the sample data and
 * some load.
 */
@EnabledIfSystemProperty(named = "screenshots", matches = "true")
@Tag("long")
@Timeout(600)
class ScreenshotsTest {

    private static final Path ROOT =
            Path.of(Objects.requireNonNull(System.getProperty("coterie.root")));
    private static final Path CITIES = ROOT.resolve("samples/cities.ndjson");
    private static final int NODES = 4;
    private static final int LOAD_PAUSE_MILLIS = 20;

    private static final String TABLE =
            """
            {"TableName":"cities-by-country","BillingMode":"PAY_PER_REQUEST",
             "AttributeDefinitions":[{"AttributeName":"country","AttributeType":"S"},
               {"AttributeName":"name","AttributeType":"S"},{"AttributeName":"population","AttributeType":"N"}],
             "KeySchema":[{"AttributeName":"country","KeyType":"HASH"},{"AttributeName":"name","KeyType":"RANGE"}],
             "GlobalSecondaryIndexes":[{"IndexName":"by-population","Projection":{"ProjectionType":"ALL"},
               "KeySchema":[{"AttributeName":"country","KeyType":"HASH"},
                 {"AttributeName":"population","KeyType":"RANGE"}]}]}
            """;

    private final List<Integer> ports = NodeUnderTest.freePorts(NODES);
    private final ApiClient api = new ApiClient(url(0));
    private final Browser browser = new Browser();

    @Test
    void everyViewIsCaptured(@TempDir Path directory) throws Exception {
        List<String> command = new ArrayList<>(ArchivedClasses.javaCommand());
        command.addAll(
                List.of(
                        Main.class.getName(),
                        "dev",
                        "--nodes=" + NODES,
                        "--reads.check-percent=100",
                        "--http-port=" + ports.getFirst(),
                        "--data=" + directory.resolve("data")));
        Process dev =
                new ProcessBuilder(command)
                        .redirectError(directory.resolve("log").toFile())
                        .start();
        try (browser;
                ScheduledExecutorService clients = Executors.newScheduledThreadPool(NODES)) {
            assertThat(dev.inputReader(UTF_8).readLine()).startsWith("ready");
            List<JsonNode> cities =
                    Files.readAllLines(CITIES).stream()
                            .map(line -> ResponseJson.parse(line.getBytes(UTF_8)))
                            .toList();
            storeSamples(cities);
            for (int node = 0; node < NODES; node++) {
                ApiClient client = new ApiClient(url(node));
                Random random = new Random(node);
                var _ =
                        clients.scheduleWithFixedDelay(
                                () -> visit(client, cities.get(random.nextInt(cities.size()))),
                                0,
                                LOAD_PAUSE_MILLIS,
                                TimeUnit.MILLISECONDS);
            }
            browser.open(url(0));
            captureData();
            captureLoad();
            dev.outputWriter(UTF_8).append("kill n2\n").flush();
            browser.awaitText("Degraded");
            clients.shutdown();
            captureFailure();
        } finally {
            dev.destroyForcibly().waitFor();
        }
    }

    private String url(int node) {
        return "http://127.0.0.1:" + ports.get(node);
    }

    private void storeSamples(List<JsonNode> cities) {
        CliResult.run("import", "cities", CITIES.toString(), "--key-field=id", "--url=" + url(0))
                .assertSuccess();
        put(api, "buckets/last-viewed", "{\"conflict\":\"last-write-wins\"}");
        put(api, "strong/accounts/ann", "100");
        put(api, "kv/carts/ann", "[\"tea\",\"milk\"]");
        put(api, "kv/carts/ann", "[\"tea\",\"honey\"]");
        put(api, "kv/carts/bob", "[\"coffee\"]");
        put(api, "kv/carts/cem", "[\"rice\",\"lentils\"]");
        DynamoClient dynamo = new DynamoClient(api);
        dynamo.call("CreateTable", TABLE);
        for (JsonNode city : cities) {
            if (city.path("country").asString().matches("CH|IE")) {
                ObjectNode request =
                        JsonNodeFactory.instance.objectNode().put("TableName", "cities-by-country");
                ObjectNode item = request.putObject("Item");
                city.forEachEntry((name, value) ->
                        item.putObject(name).put(value.isNumber() ? "N" : "S", value.asString()));
                dynamo.call("PutItem", request.toString());
            }
        }
    }

    private static void visit(ApiClient client, JsonNode city) {
        String id = city.path("id").asString();
        client.get("/v1/kv/cities/" + id);
        client.get("/v1/kv/carts/bob");
        put(client, "kv/last-viewed/" + id, city.path("name").toString());
    }

    private static void put(ApiClient client, String path, String json) {
        client.request(
                        "PUT",
                        "/v1/" + path,
                        Map.of("Content-Type", "application/json"),
                        json.getBytes(UTF_8))
                .requireSuccess();
    }

    private void captureData() throws IOException {
        browser.awaitText("Safe 4 members.*all healthy");
        browser.type("Bucket", "carts");
        browser.press("bob");
        browser.awaitText("bob is in partition");
        browser.saveDocsScreenshot("ring");

        browser.press("Keys");
        browser.press("carts");
        browser.press("ann");
        browser.awaitText("2 siblings");
        browser.type("New value", "[\"tea\",\"milk\",\"honey\"]");
        browser.saveDocsScreenshot("siblings");

        browser.press("Tables");
        browser.awaitText("by-population.*Zürich");
        browser.saveDocsScreenshot("tables");

        browser.press("Protocols");
        browser.choose("Protocol", "paxos");
        browser.choose("Scenario", "failed-proposer");
        browser.press("To the end");
        browser.awaitText("Outcome");
        browser.saveDocsScreenshot("protocols");
    }

    private void captureLoad() throws IOException {
        // Reloading drops the warm-up from the charts.
        browser.open(url(0) + "/#load");
        browser.awaitText("3[1-9] s ago");
        browser.awaitText("6\\d s ago");
        browser.saveDocsScreenshot("load");

        browser.press("Advisor");
        browser.awaitText("is recommended");
        browser.type("Bucket (optional)", "cities");
        browser.type("Required fresh reads (%)", "99.5");
        browser.press("Advise");
        browser.awaitText("coterie bucket cities");
        browser.saveDocsScreenshot("advisor");
    }

    private void captureFailure() throws IOException {
        browser.press("Change");
        browser.press("Remove n2");
        browser.press("Show the plan");
        browser.awaitText("replicas will be copied");
        browser.saveDocsScreenshot("plan");

        browser.open(url(0) + "/#safety");
        browser.awaitText("n2 is unreachable");
        browser.saveDocsScreenshot("safety");

        browser.press("Try N, R, W");
        browser.type("Key", "coffee");
        browser.type("Next value", "espresso");
        browser.choose("Write quorum (W)", "3");
        browser.choose("Quorum type", "sloppy");
        browser.press("Write");
        // The README and console.md name these nodes.
        browser.awaitText(
                "n4 primary.*n2 primary.*n3 primary.*n1 fallback nothing espresso stored it as a hint");
        browser.saveDocsScreenshot("trial");
    }
}
