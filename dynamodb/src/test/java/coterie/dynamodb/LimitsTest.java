package coterie.dynamodb;

import static coterie.dynamodb.Requests.error;
import static coterie.dynamodb.Requests.json;
import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.node.ObjectNode;
import com.fasterxml.jackson.databind.node.TextNode;
import coterie.dynamodb.value.DynamoJson;
import coterie.replication.membership.metadata.ClusterVersion;
import coterie.replication.membership.metadata.Grant.Role;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.concurrent.FutureTask;
import java.util.function.IntFunction;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;

/** Requests at and beyond each limit, and callers without a role. */
class LimitsTest {
    private final IdealCluster cluster = new IdealCluster();

    LimitsTest() {
        cluster.ok("CreateTable", Requests.table("tbl"));
    }

    private static ObjectNode put(Object id, String value) {
        return json("{TableName:'tbl', Item:{id:{S:'$'}, v:$}}", id, value);
    }

    private static String text(int length) {
        return "{S:'" + "x".repeat(length) + "'}";
    }

    private static String nested(int levels) {
        return "{L:[".repeat(levels - 1) + "{N:'1'}" + "]}".repeat(levels - 1);
    }

    private static List<JsonNode> many(int count, IntFunction<JsonNode> element) {
        return IntStream.range(0, count).mapToObj(element).toList();
    }

    private void assertLimit(
            String operation, int limit, IntFunction<JsonNode> request, String message) {
        assertRejected(cluster.call(operation, request.apply(limit + 1)), message);
        cluster.ok(operation, request.apply(limit));
    }

    private static void assertRejected(JsonNode response, String message) {
        assertThat(response.path("message").asText()).contains(message).hasSizeLessThan(2_000);
        assertThat(error(response)).isIn("ValidationException", "SerializationException");
    }

    private static ObjectNode filter(String expression) {
        return json("{TableName:'tbl', FilterExpression:'$'}", expression);
    }

    private static ObjectNode update(String expression) {
        return json("{TableName:'tbl', Key:{id:{S:'k'}}, UpdateExpression:'$'}", expression);
    }

    @Test
    void itemsHaveDynamoDbsLimits() {
        assertLimit("PutItem", 409_600 - 4, n -> put("k", text(n)), "Item size has exceeded");
        assertRejected(cluster.call("UpdateItem", update("SET w = id")), "Item size to update");
        assertLimit("PutItem", 1_024, n -> put("é".repeat(n), text(0)), "limit of2048 bytes");
        assertLimit(
                "PutItem",
                38,
                n -> put("k", "{N:'" + "9".repeat(n) + "00'}"),
                "38 significant digits");
        assertLimit("PutItem", 125, n -> put("k", "{N:'9.9E" + n + "'}"), "overflow");
        assertLimit("PutItem", 130, n -> put("k", "{N:'-1E-" + n + "'}"), "underflow");
        assertLimit("PutItem", 32, n -> put("k", nested(n)), "Nesting Levels");
        assertRejected(cluster.call("UpdateItem", update("SET v[1] = v")), "Nesting Levels");
    }

    @Test
    void expressionsHaveDynamoDbsLimits() {
        assertLimit("Scan", 4_094, n -> filter("a=" + "b".repeat(n)), "expression size: 4097");
        assertLimit("Scan", 299, n -> filter("NOT ".repeat(n) + "a=b"), "operator count: 301");
        assertLimit(
                "Scan",
                99,
                n -> filter("a IN (b" + ",b".repeat(n) + ")"),
                "number of operands: 101");
        assertLimit("Scan", 31, n -> filter("a=b" + ".b".repeat(n)), "nesting levels: 33");
        assertLimit(
                "Scan",
                1_999,
                n ->
                        json(
                                "{TableName:'tbl', ScanFilter:{a:{ComparisonOperator:'IN', AttributeValueList:$}}}",
                                many(n, _ -> json(text(1)))),
                "more than 2000");
        IntFunction<JsonNode> names =
                n ->
                        json(
                                "{TableName:'tbl', AttributesToGet:$}",
                                many(n, i -> TextNode.valueOf("a" + i)));
        assertLimit("Scan", 2_000, names, "more than 2000");
        assertRejected(cluster.call("Scan", names.apply(220_000)), "too many values");
        assertRejected(cluster.call("Scan", filter("(".repeat(4_000))), "nesting levels");
        assertRejected(cluster.call("Scan", filter("size(".repeat(800))), "nesting levels");
    }

    @Test
    void hostileBodiesAreRejected() {
        Map.of(
                        nested(1_000_000),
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
                            cluster.start(0, "PutItem", body.getBytes(UTF_8)).get(), message);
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
                                many(n, i -> json("{Put:$}", put(i, text(1))))),
                "less than or equal to 100");
        assertLimit(
                "TransactWriteItems",
                10,
                n ->
                        json(
                                "{TransactItems:$}",
                                many(n, i -> json("{Put:$}", put(i, text(400_000))))),
                "4 MB");
        assertLimit("BatchWriteItem", 25, LimitsTest::batchWrite, "less than or equal to 25");
        assertLimit("BatchGetItem", 100, LimitsTest::batchGet, "less than or equal to 100");
    }

    private static ObjectNode batchWrite(int count) {
        return json(
                "{RequestItems:{tbl:$}}",
                many(count, i -> json("{PutRequest:{Item:{id:{S:'$'}}}}", i)));
    }

    private static ObjectNode batchGet(int count) {
        return json(
                "{RequestItems:{tbl:{ConsistentRead:true, Keys:$}}}",
                many(count, i -> json("{id:{S:'$'}}", i)));
    }

    @Test
    void largeResponsesAreContinued() {
        IntStream.range(0, 54).forEach(i -> cluster.ok("PutItem", put(i, text(300 << 10))));
        assertThat(cluster.keys.count(IdealKeys.Access.READ_ITEM))
                .as("reads by unconditional puts")
                .isZero();
        ObjectNode batch = cluster.ok("BatchGetItem", batchGet(54));
        assertThat(batch.at("/Responses/tbl").size()).isEqualTo(52);
        assertThat(batch.at("/UnprocessedKeys/tbl"))
                .isEqualTo(json("{ConsistentRead:true, Keys:[{id:{S:'52'}}, {id:{S:'53'}}]}"));
        ObjectNode scan = json("{TableName:'tbl', ProjectionExpression:'id'}");
        assertThat(cluster.ok("Scan", scan).path("Items")).hasSize(4);
        assertThat(cluster.items("Scan", scan)).hasSize(54).doesNotHaveDuplicates();
    }

    @Test
    void aResponseThatExpandsTooMuchIsRejected() {
        String numbers = "{L:[" + "{N:'1E125'},".repeat(130_000) + "{N:'1'}]}";
        IntStream.range(0, 4).forEach(i -> cluster.ok("PutItem", put(i, numbers)));
        assertRejected(
                cluster.call(
                        "TransactGetItems",
                        json(
                                "{TransactItems:$}",
                                many(
                                        4,
                                        i ->
                                                json(
                                                        "{Get:{TableName:'tbl', Key:{id:{S:'$'}}}}",
                                                        i)))),
                "64 MiB");
    }

    @Test
    void failedReadsOfABatchAreUnprocessed() {
        cluster.keys.next(IdealKeys.Access.READ_ITEM, IdealKeys.Fate.LOST);
        assertThat(cluster.ok("BatchGetItem", batchGet(3)).at("/UnprocessedKeys/tbl/Keys"))
                .hasSize(1);
    }

    @Test
    void throttledPartsOfABatchAreUnprocessed() {
        cluster.keys.next(IdealKeys.Access.WRITE_ITEM, IdealKeys.Fate.OVERLOADED);
        assertThat(error(cluster.call("BatchWriteItem", batchWrite(1))))
                .isEqualTo("ThrottlingException");
        cluster.keys.next(IdealKeys.Access.WRITE_ITEM, IdealKeys.Fate.OVERLOADED);
        JsonNode rest = cluster.ok("BatchWriteItem", batchWrite(3)).get("UnprocessedItems");
        assertThat(rest.path("tbl")).hasSize(1);
        cluster.ok("BatchWriteItem", json("{RequestItems:$}", rest));
        assertThat(cluster.ok("BatchGetItem", batchGet(3)).at("/Responses/tbl")).hasSize(3);
    }

    @Test
    void waitingWritesAreLimitedInNumberAndMemory() {
        assertThat(acceptedOf(4_200, put("k", text(1)))).isEqualTo(1 + 4_096);
        assertThat(acceptedOf(120, put("k", text(400_000)))).isBetween(60L, 100L);
        assertThat(acceptedOf(60, put("k", text(400_000))))
                .as("after the memory is released")
                .isEqualTo(60);
    }

    private long acceptedOf(int count, JsonNode put) {
        cluster.time.pass(2_000);
        byte[] body = DynamoJson.bytes(put);
        List<String> errors = new ArrayList<>();
        IntStream.range(0, count)
                .forEach(_ ->
                        cluster.send(0, "PutItem", body, response -> errors.add(error(response))));
        cluster.await(() -> errors.size() == count);
        assertThat(errors).isSubsetOf("", "ThrottlingException");
        return errors.stream().filter(String::isEmpty).count();
    }

    @Test
    void everyTableOfARequestNeedsItsRole() {
        IntStream.range(100, 300).forEach(i -> cluster.ok("CreateTable", Requests.table("a" + i)));
        cluster.isAllowed =
                (role, table) ->
                        table.equals("tbl")
                                ? role != Role.ADMIN
                                : table.equals("a100") && role == Role.READ;
        assertThat(cluster.ok("ListTables", json("{}")))
                .isEqualTo(json("{TableNames:['a100', 'tbl']}"));
        ObjectNode other =
                put("k", text(1)).put("TableName", "arn:aws:dynamodb:eu-west-1:1:table/a100");
        Map.of(
                        "PutItem",
                        other,
                        "TransactWriteItems",
                        json("{TransactItems:[{Put:$}, {Put:$}]}", put("k", text(1)), other),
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
                        assertThat(error(cluster.call(operation, request)))
                                .as(operation)
                                .isEqualTo("AccessDeniedException"));
        assertThat(cluster.items("Scan", json("{TableName:'tbl'}"))).isEmpty();
    }

    @Test
    void nothingIsServedBeforeTheUpgradeIsFinal() {
        cluster.version = ClusterVersion.V0_2;
        assertThat(cluster.call("CreateTable", Requests.table("early")).toString())
                .contains("InternalServerError", "upgrade.hold", "\"upgradePending\":true");
    }

    /** A node's threads have 512 KiB, and the size of a frame depends on the JIT compiler. */
    @Test
    void theDeepestExpressionsNeedOnlyPartOfANodesStack() throws Exception {
        cluster.ok("PutItem", put("k", text(1)));
        Runnable requests =
                () -> {
                    for (int i = 0; i < 30; i++) {
                        for (String level : List.of("(", "size(", "a=(", "a IN((")) {
                            assertRejected(
                                    cluster.call("Scan", filter(level.repeat(600))),
                                    "nesting levels");
                        }
                        cluster.ok(
                                "Scan", filter("(".repeat(149) + "a=b" + " OR a=b)".repeat(149)));
                        cluster.ok("Scan", filter("NOT ".repeat(299) + "a=b"));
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
}
