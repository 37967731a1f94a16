package coterie.benchmarks.endtoend;

import coterie.benchmarks.load.TextCodec.Text;
import java.util.List;
import java.util.stream.Collectors;
import java.util.stream.IntStream;

/** The requests of {@link DynamoExperiment}. Items are numbered, and form collections in order. */
final class DynamoRequests {

    static final int COLLECTION_ITEMS = 100;
    static final int BATCH_ITEMS = 25;
    static final String PLAIN = "plain";
    static final String INDEXED = "indexed";

    private static final String VALUE = "v".repeat(Testbed.VALUE_BYTES);
    private static final String TABLE =
            """
            {"TableName":"%s","BillingMode":"PAY_PER_REQUEST",
             "KeySchema":[{"AttributeName":"p","KeyType":"HASH"},{"AttributeName":"s","KeyType":"RANGE"}],
             "AttributeDefinitions":[
              {"AttributeName":"p","AttributeType":"N"},{"AttributeName":"s","AttributeType":"N"}%s]%s}
            """;
    private static final String INDEX =
            """
            ,"GlobalSecondaryIndexes":[{"IndexName":"by-g","Projection":{"ProjectionType":"ALL"},
              "KeySchema":[{"AttributeName":"g","KeyType":"HASH"}]}]
            """;

    static final List<String> TABLES =
            List.of(
                    TABLE.formatted(PLAIN, "", ""),
                    TABLE.formatted(
                            INDEXED, ",{\"AttributeName\":\"g\",\"AttributeType\":\"N\"}", INDEX));

    private DynamoRequests() {}

    static Text strongRead(int item) {
        return new Text("GET " + path(item), "", "");
    }

    static Text strongWrite(int item) {
        return new Text("PUT " + path(item), "Content-Type: text/plain\r\n", VALUE);
    }

    static Text rangeRead(int collection) {
        return new Text("GET /v1/strong/native@?values=true&prefix=" + collection + "/", "", "");
    }

    static Text getItem(int item) {
        return onTable("GetItem", PLAIN, "\"Key\":{" + key(item) + "}");
    }

    static Text putItem(String table, int item, long indexKey) {
        return onTable("PutItem", table, item(item, indexKey));
    }

    static Text query(int collection) {
        return onTable(
                "Query", PLAIN, "\"KeyConditionExpression\":\"p = :v\"," + value(collection));
    }

    /** Increments an item outside the collections that are read. */
    static Text add() {
        String update = "\"UpdateExpression\":\"ADD n :v\"," + value(1);
        return onTable("UpdateItem", PLAIN, "\"Key\":{" + key(-COLLECTION_ITEMS) + "}," + update);
    }

    static Text batch(String table, int batch) {
        String puts =
                IntStream.range(batch * BATCH_ITEMS, (batch + 1) * BATCH_ITEMS)
                        .mapToObj(item -> "{\"PutRequest\":{" + item(item, item) + "}}")
                        .collect(Collectors.joining(","));
        return call("BatchWriteItem", "{\"RequestItems\":{\"" + table + "\":[" + puts + "]}}");
    }

    private static String path(int item) {
        return "/v1/strong/native@/" + item / COLLECTION_ITEMS + "/" + item % COLLECTION_ITEMS;
    }

    private static String key(int item) {
        return number("p", item / COLLECTION_ITEMS) + "," + number("s", item % COLLECTION_ITEMS);
    }

    private static String item(int item, long indexKey) {
        String keys = key(item) + "," + number("g", indexKey);
        return "\"Item\":{" + keys + ",\"v\":{\"S\":\"" + VALUE + "\"}}";
    }

    private static String value(int number) {
        return "\"ExpressionAttributeValues\":{" + number(":v", number) + "}";
    }

    private static String number(String name, long value) {
        return "\"" + name + "\":{\"N\":\"" + value + "\"}";
    }

    private static Text onTable(String operation, String table, String fields) {
        return call(operation, "{\"TableName\":\"" + table + "\"," + fields + "}");
    }

    private static Text call(String operation, String json) {
        String target = "X-Amz-Target: DynamoDB_20120810." + operation + "\r\n";
        return new Text("POST /", target + "Content-Type: application/x-amz-json-1.0\r\n", json);
    }
}
