package coterie.dynamodb;

import static coterie.dynamodb.Requests.errorName;
import static coterie.dynamodb.Requests.json;
import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import coterie.cluster.metadata.Grant.Role;
import coterie.dynamodb.value.DynamoJson;
import coterie.dynamodb.value.ErrorType;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.FutureTask;
import java.util.function.IntFunction;
import java.util.function.Supplier;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import tools.jackson.databind.JsonNode;
import tools.jackson.databind.node.ObjectNode;
import tools.jackson.databind.node.StringNode;

/**
 * Tests requests at and beyond each limit, and requests from callers that lack the required role.
 */
class LimitsTest {
    private final FakeDynamoCluster cluster = new FakeDynamoCluster();

    LimitsTest() {
        cluster.callSuccessfully("CreateTable", Requests.table("tbl"));
    }

    private static ObjectNode put(Object id, String value) {
        return json("{TableName:'tbl', Item:{id:{S:'$'}, v:$}}", id, value);
    }

    private static String stringOfLength(int length) {
        return "{S:'" + "x".repeat(length) + "'}";
    }

    private static String nestedList(int levels) {
        return "{L:[".repeat(levels - 1) + "{N:'1'}" + "]}".repeat(levels - 1);
    }

    private static List<JsonNode> generateList(int count, IntFunction<JsonNode> element) {
        return IntStream.range(0, count).mapToObj(element).toList();
    }

    private void assertLimit(
            String operation, int limit, IntFunction<JsonNode> request, String message) {
        assertRejected(cluster.call(operation, request.apply(limit + 1)), message);
        cluster.callSuccessfully(operation, request.apply(limit));
    }

    private static void assertRejected(JsonNode response, String message) {
        assertThat(response.path("message").asString()).contains(message).hasSizeLessThan(2_000);
        assertThat(errorName(response)).isIn("ValidationException", "SerializationException");
    }

    private static ObjectNode scanWithFilter(String expression) {
        return json("{TableName:'tbl', FilterExpression:'$'}", expression);
    }

    private static ObjectNode update(String expression) {
        return json("{TableName:'tbl', Key:{id:{S:'k'}}, UpdateExpression:'$'}", expression);
    }

    @Test
    void itemsHaveDynamoDbsLimits() {
        assertLimit(
                "PutItem", 409_600 - 4, n -> put("k", stringOfLength(n)), "Item size has exceeded");
        assertRejected(cluster.call("UpdateItem", update("SET w = id")), "Item size to update");
        assertLimit(
                "PutItem", 1_024, n -> put("é".repeat(n), stringOfLength(0)), "limit of2048 bytes");
        assertLimit(
                "PutItem",
                38,
                n -> put("k", "{N:'" + "9".repeat(n) + "00'}"),
                "38 significant digits");
        assertLimit("PutItem", 125, n -> put("k", "{N:'9.9E" + n + "'}"), "overflow");
        assertLimit("PutItem", 130, n -> put("k", "{N:'-1E-" + n + "'}"), "underflow");
        assertLimit("PutItem", 32, n -> put("k", nestedList(n)), "Nesting Levels");
        assertRejected(cluster.call("UpdateItem", update("SET v[1] = v")), "Nesting Levels");
    }

    @Test
    void expressionsHaveDynamoDbsLimits() {
        assertLimit(
                "Scan", 4_094, n -> scanWithFilter("a=" + "b".repeat(n)), "expression size: 4097");
        assertLimit(
                "Scan", 299, n -> scanWithFilter("NOT ".repeat(n) + "a=b"), "operator count: 301");
        assertLimit(
                "Scan",
                99,
                n -> scanWithFilter("a IN (b" + ",b".repeat(n) + ")"),
                "number of operands: 101");
        assertLimit("Scan", 31, n -> scanWithFilter("a=b" + ".b".repeat(n)), "nesting levels: 33");
        assertLimit(
                "Scan",
                1_999,
                n ->
                        json(
                                "{TableName:'tbl', ScanFilter:{a:{ComparisonOperator:'IN', AttributeValueList:$}}}",
                                generateList(n, _ -> json(stringOfLength(1)))),
                "more than 2000");
        IntFunction<JsonNode> names =
                n ->
                        json(
                                "{TableName:'tbl', AttributesToGet:$}",
                                generateList(n, i -> StringNode.valueOf("a" + i)));
        assertLimit("Scan", 2_000, names, "more than 2000");
        assertRejected(cluster.call("Scan", names.apply(220_000)), "too many values");
        assertRejected(cluster.call("Scan", scanWithFilter("(".repeat(4_000))), "nesting levels");
        assertRejected(cluster.call("Scan", scanWithFilter("size(".repeat(800))), "nesting levels");
    }

    @Test
    void hostileBodiesAreRejected() {
        Map.of(
                        nestedList(1_000_000),
                        "Nesting Levels",
                        "{N:'1E999999999'}",
                        "overflow",
                        "{N:'1E" + "9".repeat(100) + "'}",
                        "cannot be converted",
                        "{N:'0." + "1".repeat(4_000_000) + "'}",
                        "38 significant",
                        "{L:[" + "{},".repeat(2_000_000) + "{}]}",
                        "Item size",
                        "{S:'\\ud800'}",
                        "urrogate",
                        "{X:" + "[".repeat(100_000),
                        "not valid JSON")
                .forEach((value, message) -> {
                    String body =
                            ("{'TableName':'tbl','Item':{'v':"
                                            + value.replaceAll("([A-Z]):", "'$1':")
                                            + "}}")
                                    .replace('\'', '"');
                    assertRejected(
                            cluster.sendAsync(0, "PutItem", body.getBytes(UTF_8)).get(), message);
                });
    }

    @Test
    void transactionsAndBatchesHaveDynamoDbsLimits() {
        assertLimit(
                "TransactWriteItems",
                100,
                n ->
                        json(
                                "{ClientRequestToken:'t', TransactItems:$}",
                                generateList(n, i -> json("{Put:$}", put(i, stringOfLength(1))))),
                "less than or equal to 100");
        assertLimit(
                "TransactWriteItems",
                10,
                n ->
                        json(
                                "{TransactItems:$}",
                                generateList(
                                        n, i -> json("{Put:$}", put(i, stringOfLength(400_000))))),
                "4 MB");
        assertLimit("BatchWriteItem", 25, LimitsTest::batchWrite, "less than or equal to 25");
        assertLimit("BatchGetItem", 100, LimitsTest::batchGet, "less than or equal to 100");
    }

    private static ObjectNode batchWrite(int count) {
        return json(
                "{RequestItems:{tbl:$}}",
                generateList(count, i -> json("{PutRequest:{Item:{id:{S:'$'}}}}", i)));
    }

    private static ObjectNode batchGet(int count) {
        return json(
                "{RequestItems:{tbl:{ConsistentRead:true, Keys:$}}}",
                generateList(count, i -> json("{id:{S:'$'}}", i)));
    }

    @Test
    @Tag("ci")
    void largeResponsesArePaginated() {
        IntStream.range(0, 54)
                .forEach(i ->
                        cluster.callSuccessfully("PutItem", put(i, stringOfLength(300 << 10))));
        assertThat(cluster.keys.accessCount(ScriptedStrongKeys.Access.READ_ITEM))
                .as("reads by unconditional puts")
                .isZero();
        ObjectNode batch = cluster.callSuccessfully("BatchGetItem", batchGet(54));
        assertThat(batch.at("/Responses/tbl").size()).isEqualTo(52);
        assertThat(batch.at("/UnprocessedKeys/tbl"))
                .isEqualTo(json("{ConsistentRead:true, Keys:[{id:{S:'52'}}, {id:{S:'53'}}]}"));
        ObjectNode scan = json("{TableName:'tbl', ProjectionExpression:'id'}");
        assertThat(cluster.callSuccessfully("Scan", scan).path("Items")).hasSize(4);
        assertThat(cluster.readAllPages("Scan", scan)).hasSize(54).doesNotHaveDuplicates();
    }

    @Test
    @Tag("ci")
    void aResponseThatExpandsTooMuchIsRejected() {
        String numbers = "{L:[" + "{N:'1E125'},".repeat(130_000) + "{N:'1'}]}";
        IntStream.range(0, 4).forEach(i -> cluster.callSuccessfully("PutItem", put(i, numbers)));
        assertRejected(
                cluster.call(
                        "TransactGetItems",
                        json(
                                "{TransactItems:$}",
                                generateList(
                                        4,
                                        i ->
                                                json(
                                                        "{Get:{TableName:'tbl', Key:{id:{S:'$'}}}}",
                                                        i)))),
                "64 MiB");
    }

    @Test
    void failedReadsOfABatchAreUnprocessed() {
        cluster.keys.scriptNext(
                ScriptedStrongKeys.Access.READ_ITEM, ScriptedStrongKeys.Behavior.REQUEST_LOST);
        assertThat(
                        cluster.callSuccessfully("BatchGetItem", batchGet(3))
                                .at("/UnprocessedKeys/tbl/Keys"))
                .hasSize(1);
        assertThat(cluster.unprocessed).containsExactly(ErrorType.INTERNAL_SERVER_ERROR);
    }

    @Test
    void throttledPartsOfABatchAreUnprocessed() {
        cluster.keys.scriptNext(
                ScriptedStrongKeys.Access.WRITE_ITEM, ScriptedStrongKeys.Behavior.OVERLOADED);
        assertThat(errorName(cluster.call("BatchWriteItem", batchWrite(1))))
                .isEqualTo("ThrottlingException");
        cluster.keys.scriptNext(
                ScriptedStrongKeys.Access.WRITE_ITEM, ScriptedStrongKeys.Behavior.OVERLOADED);
        JsonNode unprocessed =
                cluster.callSuccessfully("BatchWriteItem", batchWrite(3)).get("UnprocessedItems");
        assertThat(unprocessed.path("tbl")).hasSize(1);
        assertThat(cluster.unprocessed).containsExactly(ErrorType.THROTTLING);
        cluster.callSuccessfully("BatchWriteItem", json("{RequestItems:$}", unprocessed));
        assertThat(cluster.callSuccessfully("BatchGetItem", batchGet(3)).at("/Responses/tbl"))
                .hasSize(3);
    }

    @Test
    void waitingWritesAreLimitedInNumberAndMemory() {
        assertThat(countAccepted(4_200, put("k", stringOfLength(1)))).isEqualTo(1 + 4_096);
        assertThat(countAccepted(120, put("k", stringOfLength(400_000)))).isBetween(60L, 100L);
        assertThat(countAccepted(60, put("k", stringOfLength(400_000))))
                .as("after the memory is released")
                .isEqualTo(60);
    }

    private long countAccepted(int count, JsonNode put) {
        cluster.time.advanceMillis(2_000);
        byte[] body = DynamoJson.bytes(put);
        List<String> errors = new ArrayList<>();
        IntStream.range(0, count)
                .forEach(_ ->
                        cluster.send(
                                0, "PutItem", body, response -> errors.add(errorName(response))));
        cluster.await(() -> errors.size() == count);
        assertThat(errors).isSubsetOf("", "ThrottlingException");
        return errors.stream().filter(String::isEmpty).count();
    }

    @Test
    void callerNeedsTheRequiredRoleOnEveryTableInARequest() {
        IntStream.range(100, 300)
                .forEach(i -> cluster.callSuccessfully("CreateTable", Requests.table("a" + i)));
        cluster.isAllowed =
                (role, table) ->
                        table.equals("tbl")
                                ? role != Role.ADMIN
                                : table.equals("a100") && role == Role.READ;
        assertThat(cluster.callSuccessfully("ListTables", json("{}")))
                .isEqualTo(json("{TableNames:['a100', 'tbl']}"));
        ObjectNode other =
                put("k", stringOfLength(1))
                        .put("TableName", "arn:aws:dynamodb:eu-west-1:1:table/a100");
        Map.of(
                        "PutItem",
                        other,
                        "TransactWriteItems",
                        json(
                                "{TransactItems:[{Put:$}, {Put:$}]}",
                                put("k", stringOfLength(1)),
                                other),
                        "BatchWriteItem",
                        json(
                                "{RequestItems:{tbl:$, a100:$}}",
                                batchWrite(1).findPath("tbl"),
                                batchWrite(1).findPath("tbl")),
                        "Scan",
                        json("{TableName:'a101'}"),
                        "DescribeTable",
                        json("{TableName:'absent'}"),
                        "DeleteTable",
                        json("{TableName:'tbl'}"),
                        "UpdateTable",
                        Requests.addIndex("tbl", "g"),
                        "CreateTable",
                        Requests.table("tbl"))
                .forEach((operation, request) ->
                        assertThat(errorName(cluster.call(operation, request)))
                                .as(operation)
                                .isEqualTo("AccessDeniedException"));
        assertThat(cluster.readAllPages("Scan", json("{TableName:'tbl'}"))).isEmpty();
    }

    /**
     * A node's threads have 512 KiB of stack. The test uses less to leave a margin, because frame
     * sizes depend on the JIT compiler.
     */
    @Test
    void deepestAllowedExpressionsDoNotOverflowTheStack() throws Exception {
        cluster.callSuccessfully("PutItem", put("k", stringOfLength(1)));
        Runnable requests =
                () -> {
                    for (int i = 0; i < 30; i++) {
                        for (String level : List.of("(", "size(", "a=(", "a IN((")) {
                            assertRejected(
                                    cluster.call("Scan", scanWithFilter(level.repeat(600))),
                                    "nesting levels");
                        }
                        cluster.callSuccessfully(
                                "Scan",
                                scanWithFilter("(".repeat(149) + "a=b" + " OR a=b)".repeat(149)));
                        cluster.callSuccessfully(
                                "Scan", scanWithFilter("NOT ".repeat(299) + "a=b"));
                        assertLimit(
                                "UpdateItem",
                                159,
                                n ->
                                        update(
                                                "SET w="
                                                        + "if_not_exists(a,".repeat(n)
                                                        + "v"
                                                        + ")".repeat(n)),
                                "160 nesting levels");
                    }
                };
        FutureTask<Void> task = new FutureTask<>(requests, null);
        Thread.ofPlatform().stackSize(384 << 10).start(task);
        task.get();
    }

    @Test
    void largeItemsAreProcessedByAWorkerWhileSmallReadsContinue() {
        cluster.callSuccessfully(1, "PutItem", put("large", stringOfLength(400_000)));
        Map<Object, List<Runnable>> stalled = new HashMap<>();
        // Stalls the first worker that gets a task.
        cluster.holdsWorkerTask =
                (worker, task) ->
                        (stalled.isEmpty() || stalled.containsKey(worker))
                                && stalled.computeIfAbsent(worker, _ -> new ArrayList<>())
                                        .add(task);
        cluster.crash(1);
        cluster.callSuccessfully("PutItem", put("small", stringOfLength(1)));
        assertThat(stalled).isEmpty();

        String get = "{TableName:'tbl', Key:{id:{S:'$'}}}";
        Supplier<ObjectNode> large = cluster.sendAsync(0, "GetItem", json(get, "large"));
        cluster.await(() -> !stalled.isEmpty());
        for (int i = 0; i < 4; i++) {
            cluster.callSuccessfully("GetItem", json(get, "small"));
        }
        cluster.holdsWorkerTask = (_, _) -> false;
        stalled.values().forEach(tasks -> tasks.forEach(Runnable::run));
        assertThat(large.get().has("Item")).isTrue();
    }
}
