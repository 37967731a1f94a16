package coterie.dynamodb;

import static org.assertj.core.api.Assertions.assertThat;
import static org.junit.jupiter.api.Assumptions.assumeTrue;

import coterie.dynamodb.value.DynamoJson;
import java.io.BufferedReader;
import java.io.IOException;
import java.io.InputStream;
import java.net.HttpURLConnection;
import java.net.Proxy;
import java.net.URI;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.SplittableRandom;
import java.util.TreeMap;
import java.util.stream.Stream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import tools.jackson.databind.JsonNode;
import tools.jackson.databind.node.ObjectNode;
import tools.jackson.databind.node.StringNode;

/**
 * Sends the same random requests to Coterie and to dynalite, and compares the responses, including
 * error messages.
 */
@Tag("ci")
@Tag("fuzzing")
class DifferentialTest {
    private static final Path DYNALITE =
            Path.of(System.getProperty("coterie.root"), ".ci", "dynalite");
    private static final int REQUESTS =
            Math.min(30_000, 2 * Integer.getInteger("fuzz.inputs", 2_000));

    private final FakeDynamoCluster cluster = new FakeDynamoCluster();

    @Test
    void responsesAreEqual() throws IOException {
        assumeTrue(Files.exists(DYNALITE.resolve("node_modules")), "run npm ci in " + DYNALITE);
        Process dynalite =
                new ProcessBuilder("node", "serve.js")
                        .directory(DYNALITE.toFile())
                        .redirectErrorStream(true)
                        .start();
        try (BufferedReader output = dynalite.inputReader()) {
            compare(URI.create("http://127.0.0.1:" + output.readLine()));
        } finally {
            dynalite.destroy();
        }
    }

    private void compare(URI dynalite) throws IOException {
        cluster.callSuccessfully("CreateTable", RandomRequests.table("tbl"));
        JsonNode table = send(dynalite, "CreateTable", RandomRequests.table("tbl"));
        while (!table.findPath("TableStatus").asString().equals("ACTIVE")) {
            table = send(dynalite, "DescribeTable", Requests.json("{TableName:'tbl'}"));
        }
        List<String> differences = new ArrayList<>();
        int successes = 0;
        for (int seed = 0; seed < REQUESTS && differences.size() < 20; seed++) {
            RandomRequests.Request request = new RandomRequests(new SplittableRandom(seed)).next();
            if (hasIndexWithTwoPartitionAttributes(request)) {
                continue;
            }
            createItemBeforeRemoval(dynalite, request);
            JsonNode coterieResponse =
                    normalize(request, cluster.call(request.operation(), request.body()));
            JsonNode dynaliteResponse =
                    normalize(request, send(dynalite, request.operation(), request.body()));
            successes += coterieResponse.isObject() ? 1 : 0;
            if (!coterieResponse.equals(dynaliteResponse)) {
                differences.add(
                        ("\n"
                                        + seed
                                        + " "
                                        + request
                                        + "\n  Coterie: "
                                        + coterieResponse
                                        + "\n  dynalite: "
                                        + dynaliteResponse)
                                .replaceAll("x{20,}", "x…"));
            }
        }
        assertThat(differences).isEmpty();
        assertThat(successes).isBetween(REQUESTS / 3, 2 * REQUESTS / 3);
    }

    /** Unlike DynamoDB, dynalite allows only one attribute in a global index's partition key. */
    private static boolean hasIndexWithTwoPartitionAttributes(RandomRequests.Request request) {
        JsonNode keys = request.body().path("GlobalSecondaryIndexes").path(0).path("KeySchema");
        return keys.findValuesAsString("KeyType").equals(List.of("HASH", "HASH"));
    }

    /** Unlike DynamoDB, dynalite creates a missing item for an expression that only removes. */
    private void createItemBeforeRemoval(URI dynalite, RandomRequests.Request request)
            throws IOException {
        if (request.body()
                .path("UpdateExpression")
                .asString()
                .matches("(?is)(?!.*\\b(SET|ADD) ).+")) {
            ObjectNode emptyUpdate = request.body().deepCopy();
            emptyUpdate.retain("TableName", "Key");
            cluster.call("UpdateItem", emptyUpdate);
            send(dynalite, "UpdateItem", emptyUpdate);
        }
    }

    private static ObjectNode send(URI dynalite, String operation, JsonNode body)
            throws IOException {
        HttpURLConnection connection =
                (HttpURLConnection) dynalite.toURL().openConnection(Proxy.NO_PROXY);
        connection.setDoOutput(true);
        connection.setRequestProperty("Content-Type", "application/x-amz-json-1.0");
        connection.setRequestProperty("X-Amz-Target", "DynamoDB_20120810." + operation);
        connection.setRequestProperty("X-Amz-Date", "20260101T000000Z");
        connection.setRequestProperty(
                "Authorization",
                "AWS4-HMAC-SHA256 Credential=dummy, SignedHeaders=host, Signature=0");
        connection.getOutputStream().write(DynamoJson.bytes(body));
        try (InputStream in =
                connection.getResponseCode() == 200
                        ? connection.getInputStream()
                        : connection.getErrorStream()) {
            return DynamoJson.parse(in.readAllBytes());
        } catch (IOException e) {
            throw new IOException("dynalite failed at " + operation + " " + body, e);
        }
    }

    /**
     * Removes the parts of a response that are unspecified, or in which dynalite deviates from
     * Amazon's documentation.
     */
    private static JsonNode normalize(RandomRequests.Request request, ObjectNode response) {
        if (response.has("__type")) {
            String message =
                    response.path(response.has("message") ? "message" : "Message").asString();
            if (request.body()
                    .path("UpdateExpression")
                    .asString()
                    .matches(".+(,| SET| ADD| delete| REMOVE) .*")) {
                // It is unspecified which of two failing actions is reported.
                message =
                        message.replaceFirst(
                                "(The document path provided|An operand) in the update.*"
                                        + "|The update expression attempted.*",
                                "an action failed");
            }
            // dynalite words syntax errors its own way,
            // and has a second message for a start key of another partition.
            return StringNode.valueOf(
                    Requests.errorName(response)
                            + ": "
                            + message.replaceFirst("(Expression: Syntax error;).*", "$1")
                                    .replace(
                                            "The query can return at most one row and cannot be restarted",
                                            "The provided starting key is outside query boundaries"
                                                    + " based on provided conditions"));
        }
        if (response.get("TableDescription") instanceof ObjectNode table) {
            return table.retain("TableName", "KeySchema", "AttributeDefinitions");
        }
        if (response.path("Attributes").isEmpty()) {
            response.remove("Attributes");
        }
        // dynalite charges nothing for an empty page, or for writing to indexes.
        if (response.path("ScannedCount").asInt(1) == 0) {
            response.remove("ConsumedCapacity");
        } else if (request.body().has("ReturnValues")
                && response.get("ConsumedCapacity") instanceof ObjectNode capacity) {
            capacity.retain("Table");
        }
        boolean isOrdered =
                request.operation().equals("Query")
                        && !request.body().path("IndexName").asString().equals("local");
        return sorted(response, "", isOrdered ? Set.of("L", "Items") : Set.of("L"));
    }

    private static JsonNode sorted(JsonNode node, String name, Set<String> ordered) {
        if (node.isArray()) {
            Stream<JsonNode> elements =
                    node.valueStream().map(element -> sorted(element, "", ordered));
            return DynamoJson.array()
                    .addAll(
                            (ordered.contains(name)
                                            ? elements
                                            : elements.sorted(
                                                    Comparator.comparing(JsonNode::toString)))
                                    .toList());
        }
        if (node.isObject()) {
            Map<String, JsonNode> fields = new TreeMap<>();
            node.forEachEntry((field, value) -> fields.put(field, sorted(value, field, ordered)));
            return DynamoJson.object().setAll(fields);
        }
        return node.isNumber() ? DynamoJson.object().numberNode(node.asDouble()) : node;
    }
}
