package coterie.dynamodb;

import static coterie.dynamodb.Requests.errorName;
import static coterie.dynamodb.Requests.json;
import static org.assertj.core.api.Assertions.assertThat;

import coterie.dynamodb.ScriptedStrongKeys.Access;
import coterie.dynamodb.ScriptedStrongKeys.Behavior;
import coterie.storage.testkit.VirtualTime;
import java.util.List;
import java.util.function.Supplier;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;
import tools.jackson.databind.JsonNode;
import tools.jackson.databind.node.ObjectNode;

/** Tests which items expire when a table's time to live is enabled and disabled. */
class TimeToLiveTest {
    private static final String KEY = "TableName:'tbl', Key:{id:{S:'k'}}";
    private static final String EXISTS = ", ConditionExpression:'attribute_exists(id)'";
    private static final long BACKFILL_MILLIS = 20_000;
    private static final long TWO_HOURS = 7_200_000;

    /** The requests by which a client can learn whether the item {@code k} exists. */
    enum Observation {
        GET("GetItem", "{" + KEY + "}"),
        BATCH("BatchGetItem", "{RequestItems:{tbl:{Keys:[{id:{S:'k'}}]}}}"),
        SNAPSHOT("TransactGetItems", "{TransactItems:[{Get:{" + KEY + "}}]}"),
        SCAN("Scan", "{TableName:'tbl'}"),
        QUERY(
                "Query",
                "{TableName:'tbl', KeyConditionExpression:'id = :k', ExpressionAttributeValues:{':k':{S:'k'}}}"),
        INDEX("Scan", "{TableName:'tbl', IndexName:'by-g'}"),
        CONDITION("UpdateItem", "{" + KEY + EXISTS + ", ReturnValues:'ALL_NEW'}"),
        CHECK("TransactWriteItems", "{TransactItems:[{ConditionCheck:{" + KEY + EXISTS + "}}]}");

        final String operation;
        final String request;

        Observation(String operation, String request) {
            this.operation = operation;
            this.request = request;
        }
    }

    private final FakeDynamoCluster cluster = new FakeDynamoCluster();
    private final VirtualTime time = cluster.time;

    TimeToLiveTest() {
        cluster.callSuccessfully("CreateTable", Requests.table("tbl", "g"));
        setTimeToLive("tbl", "t", true);
        time.advanceMillis(BACKFILL_MILLIS);
    }

    private static ObjectNode update(String table, String attribute, boolean isEnabled) {
        return json(
                "{TableName:'$', TimeToLiveSpecification:{AttributeName:'$', Enabled:$}}",
                table,
                attribute,
                isEnabled);
    }

    private void setTimeToLive(String table, String attribute, boolean isEnabled) {
        cluster.callSuccessfully("UpdateTimeToLive", update(table, attribute, isEnabled));
    }

    private void disable() {
        setTimeToLive("tbl", "t", false);
    }

    private String status() {
        return cluster.callSuccessfully("DescribeTimeToLive", json("{TableName:'tbl'}"))
                .findPath("TimeToLiveStatus")
                .asString();
    }

    private String in(long millis) {
        return "{N:'" + (time.wallMillis() + millis) + "e-3'}";
    }

    /** The attribute {@code u} is due a minute after {@code t}. */
    private ObjectNode putRequest(String id, long dueInMillis) {
        return json(
                "{TableName:'tbl', Item:{id:{S:'$'}, g:{S:'a'}, t:$, u:$}}",
                id,
                in(dueInMillis),
                in(dueInMillis + 60_000));
    }

    private void put(String id, long dueInMillis) {
        cluster.callSuccessfully("PutItem", putRequest(id, dueInMillis));
    }

    private boolean exists(int node, Observation observation) {
        ObjectNode response =
                cluster.sendAsync(node, observation.operation, json(observation.request)).get();
        assertThat(errorName(response))
                .isIn("", "ConditionalCheckFailedException", "TransactionCanceledException");
        return observation == Observation.CHECK
                ? errorName(response).isEmpty()
                : !response.findValues("id").isEmpty();
    }

    /** The ids in the table, which must be those in its index too. */
    private List<String> ids() {
        List<JsonNode> items = cluster.readAllPages("Scan", json("{TableName:'tbl', Limit:1}"));
        assertThat(cluster.readAllPages("Scan", json("{TableName:'tbl', IndexName:'by-g'}")))
                .containsExactlyInAnyOrderElementsOf(items);
        return items.stream().map(item -> item.at("/id/S").asString()).sorted().toList();
    }

    @ParameterizedTest
    @EnumSource
    void anItemThatIsNotDueSurvivesTheDisabling(Observation observation) {
        cluster.jobRunnerCount = 0;
        put("k", 2_000);
        disable();
        time.advanceMillis(600_000);

        assertThat(exists(1, observation)).isTrue();
    }

    @ParameterizedTest
    @EnumSource
    void anItemThatHasExpiredStaysGone(Observation observation) {
        put("k", 1_000);
        time.advanceMillis(30_000);
        assertThat(exists(1, observation)).isFalse();

        disable();

        assertThat(exists(1, observation)).isFalse();
    }

    @ParameterizedTest
    @EnumSource
    void anExpiredItemDoesNotReappearOnANodeWithASlowerClock(Observation observation) {
        cluster.clockErrorsMillis[1] = 4_000;
        put("k", 3_000);

        assertThat(exists(1, observation)).isFalse();
        assertThat(exists(0, Observation.GET)).isFalse();
    }

    @ParameterizedTest
    @EnumSource
    void anItemThatIsExtendedJustInTimeIsNeverAbsent(Observation observation) {
        cluster.clockErrorsMillis[1] = 4_000;
        put("k", 3_000);
        cluster.keys.scriptNext(Access.DELETE, Behavior.SLOW_REQUEST, 500);
        time.schedule(
                200 * VirtualTime.MILLI,
                () -> {
                    var _ = cluster.sendAsync(0, "PutItem", putRequest("k", 60_000));
                });

        assertThat(exists(1, observation)).isTrue();
    }

    @Test
    void theTableIsDisablingUntilNoItemHasAnExpiry() {
        put("expired", 1_000);
        time.advanceMillis(30_000);
        put("just expired", 1_000);
        put("saved", 5_000);
        time.advanceMillis(2_000);
        disable();
        assertThat(status()).isEqualTo("DISABLING");

        time.advanceMillis(BACKFILL_MILLIS);
        assertThat(status()).isEqualTo("DISABLED");
        assertThat(ids()).containsExactly("saved");

        time.advanceMillis(TWO_HOURS);
        assertThat(ids()).containsExactly("saved");
        cluster.callSuccessfully("UpdateTable", Requests.addIndex("tbl", "h"));
        assertThat(status()).isEqualTo("DISABLED");
    }

    @Test
    void noNodeUsesItsCachedDescriptionAfterTheResponse() {
        for (int loop = 0; loop < 2; loop++) {
            assertThat(exists(1, Observation.GET)).isFalse();
        }
        disable();
        cluster.callSuccessfully(1, "PutItem", putRequest("k", -60_000));

        assertThat(ids()).containsExactly("k");
    }

    @Test
    void aSlowRequestDoesNotExpireAnItemThatBecomesDueAfterTheDisabling() {
        put("k", 2_000);
        cluster.keys.scriptNext(Access.READ_ITEM, Behavior.SLOW_REQUEST, 3_000);
        Supplier<ObjectNode> read = cluster.sendAsync(1, "GetItem", json(Observation.GET.request));
        time.advanceMillis(100);
        disable();

        assertThat(read.get().has("Item")).isTrue();
        assertThat(ids()).containsExactly("k");
    }

    @Test
    void anotherAttributeCanBeEnabledAtOnce() {
        put("expired", 1_000);
        time.advanceMillis(30_000);
        put("k", 3_000);
        disable();
        setTimeToLive("tbl", "u", true);

        for (long millis : List.of(5_000L, BACKFILL_MILLIS)) {
            time.advanceMillis(millis);
            assertThat(ids()).containsExactly("k");
        }
        time.advanceMillis(60_000);
        assertThat(ids()).isEmpty();
    }

    @Test
    void enablingTheSameAttributeAgainExpiresTheSavedItems() {
        put("k", 3_000);
        put("later", 60_000);
        disable();
        setTimeToLive("tbl", "t", true);

        time.advanceMillis(BACKFILL_MILLIS);
        assertThat(ids()).containsExactly("later");
        time.advanceMillis(60_000);
        assertThat(ids()).isEmpty();
    }

    @Test
    void anExpiredItemIsNotCountedAndIsFreedWithItsEntry() {
        put("k", 1_000);
        time.advanceMillis(30_000);

        assertThat(
                        cluster.callSuccessfully("DescribeTable", json("{TableName:'tbl'}"))
                                .findValuesAsString("ItemCount"))
                .containsExactly("0", "0");
        time.advanceMillis(3_660_000);
        assertThat(cluster.keys.liveKeyCount()).isOne();
    }

    @Test
    void anUpdateOfAnExpiredItemCreatesANewOne() {
        put("k", 1_000);
        time.advanceMillis(30_000);

        cluster.callSuccessfully("UpdateItem", json("{" + KEY + "}"));
        time.advanceMillis(TWO_HOURS);

        assertThat(cluster.readAllPages("Scan", json("{TableName:'tbl'}")))
                .containsExactly(json("{id:{S:'k'}}"));
    }

    @Test
    void anIndexSkipsItsExpiredEntriesWithoutReadingTheirItems() {
        put("k", 1_000);
        time.advanceMillis(70_000);
        int reads = cluster.keys.accessCount(Access.READ_ITEM);

        assertThat(exists(0, Observation.INDEX)).isFalse();
        assertThat(cluster.keys.accessCount(Access.READ_ITEM)).isEqualTo(reads);
    }

    @Test
    void aSlowPageEndsAtAnExpiredItem() {
        cluster.callSuccessfully("CreateTable", Requests.sortedTable("log", "N"));
        setTimeToLive("log", "t", true);
        time.advanceMillis(BACKFILL_MILLIS);
        for (int i = 1; i <= 3; i++) {
            cluster.callSuccessfully(
                    "PutItem",
                    json(
                            "{TableName:'log', Item:{id:{S:'k'}, sk:{N:'$'}, t:$}}",
                            i,
                            in(i < 3 ? 1_000 : TWO_HOURS)));
        }
        time.advanceMillis(30_000);
        ObjectNode query = json(Observation.QUERY.request).put("TableName", "log").put("Limit", 1);
        cluster.keys.scriptNext(Access.RANGE, Behavior.SLOW_RESPONSE, 4_500);

        ObjectNode page = cluster.callSuccessfully("Query", query);

        assertThat(page.path("Items")).isEmpty();
        assertThat(page.path("LastEvaluatedKey")).isEqualTo(json("{id:{S:'k'}, sk:{N:'1'}}"));
        query.set("ExclusiveStartKey", page.get("LastEvaluatedKey"));
        assertThat(cluster.readAllPages("Query", query))
                .map(item -> item.at("/sk/N").asString())
                .containsExactly("3");
    }

    @Test
    void storageExpiresTheItemsOfAMixedCluster() {
        cluster.retainsExpiredItems = false;
        put("k", 1_000);
        time.advanceMillis(62_000);

        assertThat(cluster.keys.liveKeyCount()).isOne();
    }

    @Test
    void anItemFromBeforeTheUpgradeIsRewrittenOnlyByTheDisabling() {
        cluster.retainsExpiredItems = false;
        put("k", 60_000);
        cluster.retainsExpiredItems = true;
        int writes = cluster.keys.accessCount(Access.WRITE_ITEM);
        assertThat(ids()).containsExactly("k");
        assertThat(cluster.keys.accessCount(Access.WRITE_ITEM)).isEqualTo(writes);

        disable();
        time.advanceMillis(TWO_HOURS);

        assertThat(ids()).containsExactly("k");
    }
}
