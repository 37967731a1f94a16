package coterie.cli.testkit;

import coterie.cli.api.ApiClient;
import coterie.cli.api.DynamoClient;

/**
 * Creates DynamoDB tables for tests. Each has the partition key {@code p}, and a global secondary
 * index {@code by-g} on the attribute {@code g}.
 */
public final class TestTables {

    private TestTables() {}

    public static void create(ApiClient api, String name, int items) {
        DynamoClient client = new DynamoClient(api);
        client.call(
                "CreateTable",
                """
                {"TableName":"%s","BillingMode":"PAY_PER_REQUEST",
                 "KeySchema":[{"AttributeName":"p","KeyType":"HASH"}],
                 "AttributeDefinitions":[
                  {"AttributeName":"p","AttributeType":"N"},{"AttributeName":"g","AttributeType":"S"}],
                 "GlobalSecondaryIndexes":[{"IndexName":"by-g","Projection":{"ProjectionType":"ALL"},
                  "KeySchema":[{"AttributeName":"g","KeyType":"HASH"}]}]}
                """
                        .formatted(name));
        for (int i = 0; i < items; i++) {
            client.call("PutItem", "{\"TableName\":\"" + name + "\"," + exportLine(i).substring(1));
        }
    }

    /** An item as a line of an export. */
    public static String exportLine(int number) {
        return "{\"Item\":{\"p\":{\"N\":\"" + number + "\"},\"g\":{\"S\":\"café\"}}}\n";
    }

    /**
     * Counts the items by scanning the index, which checks that both the index entries and the
     * items exist.
     */
    public static int countItems(ApiClient api, String name) {
        return new DynamoClient(api)
                .call("Scan", DynamoClient.object().put("TableName", name).put("IndexName", "by-g"))
                .path("Count")
                .asInt();
    }
}
