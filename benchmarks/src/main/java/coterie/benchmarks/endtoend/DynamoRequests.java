package coterie.benchmarks.endtoend;

import coterie.benchmarks.load.PayloadGenerator;
import coterie.benchmarks.load.TextCodec.TextRequest;
import java.util.Base64;
import java.util.List;
import java.util.stream.Collectors;
import java.util.stream.IntStream;

/**
 * The requests of {@link DynamoExperiment}. Items are numbered, and each {@value
 * #ITEMS_PER_COLLECTION} consecutive items share a partition key and so form a collection. An
 * item's attributes are {@code p} (partition key), {@code s} (sort key), {@code g} (index key) and
 * {@code v} (value).
 */
final class DynamoRequests {

    static final int ITEMS_PER_COLLECTION = 100;
    static final int ITEMS_PER_BATCH = 25;
    static final String PLAIN_TABLE = "plain";
    static final String INDEXED_TABLE = "indexed";

    /** Random text, which compresses only to about three quarters. */
    private static final String VALUE =
            Base64.getEncoder()
                    .encodeToString(PayloadGenerator.randomValue(Testbed.VALUE_BYTES / 4 * 3));

    private static final String CREATE_TABLE_TEMPLATE =
            """
            {"TableName":"%s","BillingMode":"PAY_PER_REQUEST",
             "KeySchema":[{"AttributeName":"p","KeyType":"HASH"},{"AttributeName":"s","KeyType":"RANGE"}],
             "AttributeDefinitions":[
              {"AttributeName":"p","AttributeType":"N"},{"AttributeName":"s","AttributeType":"N"}%s]%s}
            """;
    private static final String INDEX_JSON =
            """
            ,"GlobalSecondaryIndexes":[{"IndexName":"by-g","Projection":{"ProjectionType":"ALL"},
              "KeySchema":[{"AttributeName":"g","KeyType":"HASH"}]}]
            """;

    static final List<String> CREATE_TABLE_REQUESTS =
            List.of(
                    CREATE_TABLE_TEMPLATE.formatted(PLAIN_TABLE, "", ""),
                    CREATE_TABLE_TEMPLATE.formatted(
                            INDEXED_TABLE,
                            ",{\"AttributeName\":\"g\",\"AttributeType\":\"N\"}",
                            INDEX_JSON));

    private DynamoRequests() {}

    static TextRequest strongRead(int item) {
        return new TextRequest("GET " + path(item), "", "");
    }

    static TextRequest strongWrite(int item) {
        return new TextRequest("PUT " + path(item), "Content-Type: text/plain\r\n", VALUE);
    }

    static TextRequest rangeRead(int collection) {
        return new TextRequest(
                "GET /v1/strong/native@?values=true&prefix=" + collection + "/", "", "");
    }

    static TextRequest getItem(int item) {
        return tableRequest("GetItem", PLAIN_TABLE, "\"Key\":{" + keyJson(item) + "}");
    }

    static TextRequest putItem(String table, int item, long indexKey) {
        return tableRequest("PutItem", table, itemJson(item, indexKey));
    }

    static TextRequest query(int collection) {
        return tableRequest(
                "Query",
                PLAIN_TABLE,
                "\"KeyConditionExpression\":\"p = :v\"," + expressionValuesJson(collection));
    }

    /** Increments an item outside the collections that are read. */
    static TextRequest incrementItem() {
        String update = "\"UpdateExpression\":\"ADD n :v\"," + expressionValuesJson(1);
        return tableRequest(
                "UpdateItem",
                PLAIN_TABLE,
                "\"Key\":{" + keyJson(-ITEMS_PER_COLLECTION) + "}," + update);
    }

    static TextRequest batchWriteItem(String table, int batch) {
        String puts =
                IntStream.range(batch * ITEMS_PER_BATCH, (batch + 1) * ITEMS_PER_BATCH)
                        .mapToObj(item -> "{\"PutRequest\":{" + itemJson(item, item) + "}}")
                        .collect(Collectors.joining(","));
        return apiRequest(
                "BatchWriteItem", "{\"RequestItems\":{\"" + table + "\":[" + puts + "]}}");
    }

    private static String path(int item) {
        return "/v1/strong/native@/"
                + item / ITEMS_PER_COLLECTION
                + "/"
                + item % ITEMS_PER_COLLECTION;
    }

    private static String keyJson(int item) {
        return numberAttributeJson("p", item / ITEMS_PER_COLLECTION)
                + ","
                + numberAttributeJson("s", item % ITEMS_PER_COLLECTION);
    }

    private static String itemJson(int item, long indexKey) {
        String keys = keyJson(item) + "," + numberAttributeJson("g", indexKey);
        return "\"Item\":{" + keys + ",\"v\":{\"S\":\"" + VALUE + "\"}}";
    }

    private static String expressionValuesJson(int number) {
        return "\"ExpressionAttributeValues\":{" + numberAttributeJson(":v", number) + "}";
    }

    private static String numberAttributeJson(String name, long value) {
        return "\"" + name + "\":{\"N\":\"" + value + "\"}";
    }

    private static TextRequest tableRequest(String operation, String table, String fields) {
        return apiRequest(operation, "{\"TableName\":\"" + table + "\"," + fields + "}");
    }

    private static TextRequest apiRequest(String operation, String json) {
        String target = "X-Amz-Target: DynamoDB_20120810." + operation + "\r\n";
        return new TextRequest(
                "POST /", target + "Content-Type: application/x-amz-json-1.0\r\n", json);
    }
}
