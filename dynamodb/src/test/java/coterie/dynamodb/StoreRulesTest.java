package coterie.dynamodb;

import static coterie.dynamodb.Requests.error;
import static coterie.dynamodb.Requests.json;
import static org.assertj.core.api.Assertions.assertThat;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.node.ObjectNode;
import com.fasterxml.jackson.databind.node.TextNode;
import coterie.dynamodb.IdealKeys.Access;
import coterie.dynamodb.IdealKeys.Fate;
import coterie.dynamodb.value.DynamoJson;
import coterie.ring.property.Gen;
import coterie.ring.property.Property;
import coterie.storage.testkit.VirtualTime;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.SortedSet;
import java.util.TreeSet;
import java.util.function.BiPredicate;
import java.util.function.Supplier;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;

/**
 * A schedule for each rule of the store. {@link PlantedFaultsTest} shows that it fails without the
 * rule.
 */
class StoreRulesTest {
    private static final String UNKNOWN = "InternalServerError";
    private static final long ELEVEN_MINUTES = 660_000;

    private final IdealCluster cluster = new IdealCluster();
    private final IdealKeys keys = cluster.keys;
    private final VirtualTime time = cluster.time;

    StoreRulesTest() {
        cluster.ok("CreateTable", Requests.table("tbl", "g"));
    }

    private static ObjectNode table() {
        return json("{TableName:'tbl'}");
    }

    private static ObjectNode key(String id) {
        return json("{TableName:'tbl', Key:{id:{S:'$'}}}", id);
    }

    private static ObjectNode put(String id, String group) {
        return json("{TableName:'tbl', Item:{id:{S:'$'}, g:{S:'$'}, h:{S:'$'}}}", id, group, group);
    }

    private ObjectNode expiring(String id, long seconds) {
        ObjectNode put = put(id, "a");
        put.withObjectProperty("Item")
                .set("t", json("{N:'$'}", time.wallMillis() / 1_000 + seconds));
        return put;
    }

    private static ObjectNode increment(String id) {
        return key(id).setAll(
                        json(
                                "{UpdateExpression:'ADD n :n', ExpressionAttributeValues:{':n':{N:'1'}}}"));
    }

    private static ObjectNode onlyIf(ObjectNode request, String condition) {
        return request.put("ConditionExpression", condition);
    }

    private static ObjectNode transaction() {
        return json(
                "{TransactItems:[{Update:$}, {ConditionCheck:$}]}",
                increment("k"),
                onlyIf(key("stop"), "attribute_not_exists(id)"));
    }

    private int counter() {
        return cluster.ok("GetItem", key("k")).at("/Item/n/N").asInt();
    }

    private List<JsonNode> indexed(String attribute) {
        return cluster.items("Scan", table().put("IndexName", "by-" + attribute));
    }

    private void assertIndexed(String attribute) {
        assertThat(keys.hasRunScripts()).isTrue();
        assertThat(indexed(attribute))
                .containsExactlyInAnyOrderElementsOf(cluster.items("Scan", table()));
    }

    private void setTimeToLive(boolean isEnabled) {
        cluster.ok(
                "UpdateTimeToLive",
                table().set(
                                "TimeToLiveSpecification",
                                json("{AttributeName:'t', Enabled:$}", isEnabled)));
        time.pass(20_000);
    }

    /** Fills the caches of both loops of a node. */
    private void touchTable(int node) {
        for (int loop = 0; loop < 2; loop++) {
            assertThat(cluster.start(node, "GetItem", key("k")).get()).isNotNull();
        }
    }

    @Test
    void clientsOfAHotCounterLoseNothingAndSeeNoErrors() {
        List<String> errors = new ArrayList<>();
        for (int client = 0; client < 64; client++) {
            incrementUntil(client % 3, 6_000 * VirtualTime.MILLI, errors);
        }
        time.pass(12_000);
        assertThat(errors).containsOnly("").hasSize(counter());
        assertThat(keys.count(Access.WRITE_ITEM)).isLessThan(errors.size() / 4);
    }

    private void incrementUntil(int node, long endNanos, List<String> errors) {
        cluster.send(
                node,
                "UpdateItem",
                DynamoJson.bytes(increment("k")),
                response -> {
                    errors.add(error(response));
                    if (time.nanos() < endNanos) {
                        incrementUntil(node, endNanos, errors);
                    }
                });
    }

    @Test
    void aWriteIsNotJudgedByAReadThatBeganBeforeIt() {
        keys.next(Access.READ_ITEM, Fate.SLOW_RESPONSE, 500);
        var _ = cluster.start(0, "UpdateItem", onlyIf(increment("k"), "attribute_exists(id)"));
        time.pass(50);
        cluster.ok(1, "PutItem", put("k", "a"));
        cluster.ok("UpdateItem", onlyIf(increment("k"), "attribute_exists(id)"));
    }

    @Test
    void aConditionDoesNotFailOnAStateThatIsNeverStored() {
        keys.next(Access.WRITE_ITEM, Fate.LOST);
        keys.next(Access.READ_ITEM, Fate.SLOW_RESPONSE, 500);
        var _ = cluster.start(0, "UpdateItem", onlyIf(increment("k"), "attribute_exists(id)"));
        time.pass(50);
        var _ = cluster.start(0, "PutItem", put("k", "a"));
        time.pass(50);
        assertThat(
                        error(
                                cluster.call(
                                        "PutItem",
                                        onlyIf(put("k", "b"), "attribute_not_exists(id)"))))
                .isEqualTo(UNKNOWN);
    }

    @Test
    void anUnknownOutcomeIsNotRetried() {
        keys.next(Access.WRITE_ITEM, Fate.UNCONFIRMED);
        String error = error(cluster.call("UpdateItem", increment("k")));
        assertThat(counter()).isEqualTo(1);
        assertThat(error).isEqualTo(UNKNOWN);
    }

    @Test
    void theLimitCountsItemsBeforeTheFilter() {
        Stream.of("a", "b", "c").forEach(id -> cluster.ok("PutItem", put(id, "a")));
        ObjectNode page =
                cluster.ok("Scan", table().put("Limit", 2).put("FilterExpression", "g <> h"));
        assertThat(page.remove("LastEvaluatedKey")).isNotNull();
        assertThat(page).isEqualTo(json("{Count:0, ScannedCount:2, Items:[]}"));
    }

    @Test
    void queriesReturnLongSortKeysInOrder() {
        cluster.ok("CreateTable", Requests.sortedTable("sorted", "S"));
        Gen<String> sortKeys =
                random ->
                        "a".repeat(List.of(1, 347, 349, 351, 1_000).get(random.nextInt(5)))
                                + Integer.toString(random.nextInt(81), 3).replace('0', '\0');
        SortedSet<String> stored = new TreeSet<>();
        Property.forAll(
                80,
                sortKeys,
                key -> {
                    stored.add(key);
                    cluster.ok(
                            "PutItem",
                            json(
                                    "{TableName:'sorted', Item:{id:{S:'p'}, sk:{S:$}}}",
                                    TextNode.valueOf(key)));
                });
        Map<String, BiPredicate<String, String>> operators =
                Map.of(
                        "EQ",
                        String::equals,
                        "BEGINS_WITH",
                        String::startsWith,
                        "LT",
                        (a, b) -> a.compareTo(b) < 0,
                        "LE",
                        (a, b) -> a.compareTo(b) <= 0,
                        "GT",
                        (a, b) -> a.compareTo(b) > 0,
                        "GE",
                        (a, b) -> a.compareTo(b) >= 0);
        Property.forAll(
                25,
                sortKeys,
                bound ->
                        operators.forEach((operator, holds) -> {
                            ObjectNode query =
                                    json(
                                            "{TableName:'sorted', Limit:7,"
                                                    + " KeyConditions:{id:{ComparisonOperator:'EQ',"
                                                    + " AttributeValueList:[{S:'p'}]}, sk:{ComparisonOperator:'$',"
                                                    + " AttributeValueList:[{S:$}]}}}",
                                            operator,
                                            TextNode.valueOf(bound));
                            List<String> expected =
                                    stored.stream().filter(key -> holds.test(key, bound)).toList();
                            assertThat(sortKeysOf(query)).isEqualTo(expected);
                            assertThat(sortKeysOf(query.put("ScanIndexForward", false)))
                                    .isEqualTo(expected.reversed());
                        }));
    }

    private List<String> sortKeysOf(ObjectNode query) {
        return cluster.items("Query", query).stream()
                .map(item -> item.at("/sk/S").asText())
                .toList();
    }

    @Test
    void segmentsReturnEachItemOnce() {
        IntStream.range(0, 60).forEach(i -> cluster.ok("PutItem", put("k" + i, "a")));
        for (int total : List.of(1, 3, 16, 37)) {
            assertThat(
                            IntStream.range(0, total)
                                    .boxed()
                                    .flatMap(segment ->
                                            cluster
                                                    .items(
                                                            "Scan",
                                                            table().put("Limit", 13)
                                                                    .put("Segment", segment)
                                                                    .put("TotalSegments", total))
                                                    .stream()))
                    .hasSize(60)
                    .doesNotHaveDuplicates();
        }
    }

    @Test
    void anIndexMatchesItsTableWhicheverWriteFails() {
        for (Access access : List.of(Access.WRITE_ENTRY, Access.WRITE_ITEM, Access.DELETE)) {
            for (Fate fate : List.of(Fate.LOST, Fate.UNCONFIRMED, Fate.OVERLOADED)) {
                cluster.ok("PutItem", put(access + " " + fate, "a"));
                keys.next(access, fate);
                cluster.call("PutItem", put(access + " " + fate, "b"));
                time.pass(100);
                assertIndexed("g");
            }
        }
        time.pass(ELEVEN_MINUTES);
        assertThat(keys.size())
                .as("a description, and an entry for each item")
                .isEqualTo(1 + 2 * 9);
    }

    @Test
    void aLateRemovalDoesNotHitANewEntry() {
        cluster.ok("PutItem", put("k", "a"));
        keys.next(Access.DELETE, Fate.SLOW_REQUEST, 1_000);
        cluster.ok("PutItem", put("k", "b"));
        cluster.ok("PutItem", put("k", "a"));
        assertIndexed("g");
        time.pass(2_000);
        assertIndexed("g");
    }

    @Test
    void theCollectorSparesTheEntryOfASlowWrite() {
        keys.next(Access.WRITE_ITEM, Fate.SLOW_REQUEST, 3_000);
        collectDuringWrite();
    }

    @Test
    void theCollectorEndsAWriteThatAMinorityHolds() {
        keys.next(Access.WRITE_ITEM, Fate.ON_MINORITY);
        collectDuringWrite();
    }

    @Test
    void aWriterThatHasSleptWritesNothing() {
        keys.next(Access.WRITE_ENTRY, Fate.SLOW_RESPONSE, ELEVEN_MINUTES);
        collectDuringWrite();
    }

    @Test
    void entriesBeyondTheCollectorsLimitWaitForTheNextRead() {
        // Each of the two loops has half of the node's limit.
        for (int i = 0; i < 5_007; i++) {
            keys.next(Access.WRITE_ITEM, Fate.LOST);
            cluster.call("PutItem", put("k", "a"));
        }
        for (int left : List.of(7, 0)) {
            assertThat(indexed("g")).isEmpty();
            time.pass(ELEVEN_MINUTES);
            assertThat(keys.size()).isEqualTo(1 + left);
        }
    }

    private void collectDuringWrite() {
        var _ = cluster.start(1, "PutItem", put("k", "a"));
        time.pass(100);
        assertThat(indexed("g")).isEmpty();
        time.pass(ELEVEN_MINUTES);
        keys.surface();
        assertIndexed("g");
    }

    @Test
    void aQueryFindsAnItemWhoseExpiryChangesMeanwhile() {
        setTimeToLive(true);
        cluster.ok("PutItem", expiring("k", 100));
        keys.next(Access.RANGE, Fate.SLOW_RESPONSE, 1_000);
        Supplier<ObjectNode> query =
                cluster.start(
                        1,
                        "Query",
                        table().<ObjectNode>setAll(
                                        json(
                                                "{IndexName:'by-g', KeyConditionExpression:'g = :g',"
                                                        + " ExpressionAttributeValues:{':g':{S:'a'}}}")));
        time.pass(100);
        cluster.ok("PutItem", expiring("k", 200));
        assertThat(query.get().path("Items")).hasSize(1);
        time.pass(10_000);
        assertThat(keys.size()).isEqualTo(3);
    }

    @Test
    void entriesLiveAsLongAsTheirItems() {
        cluster.ok("PutItem", expiring("older than the setting", 100));
        cluster.ok("PutItem", expiring("six years ago", -6L * 365 * 86_400));
        cluster.ok("PutItem", expiring("milliseconds", time.wallMillis()));
        setTimeToLive(true);
        cluster.ok("PutItem", expiring("extended", 10));
        cluster.ok("PutItem", expiring("extended", 300));
        time.pass(200_000);
        assertIndexed("g");
        setTimeToLive(false);
        time.pass(ELEVEN_MINUTES);
        assertThat(indexed("g"))
                .map(item -> item.at("/id/S").asText())
                .containsExactlyInAnyOrder("six years ago", "milliseconds", "extended");
    }

    @Test
    void aTransactionHoldsTheItemsThatItOnlyChecks() {
        keys.next(Access.TRANSACT, Fate.SLOW_REQUEST, 500);
        Supplier<ObjectNode> response = cluster.start(1, "TransactWriteItems", transaction());
        time.pass(100);
        cluster.ok("PutItem", put("stop", "a"));
        assertThat(counter()).isZero();
        assertThat(response.get().findValuesAsText("Code"))
                .containsExactly("None", "ConditionalCheckFailed");
    }

    @Test
    void aTransactionThatRunsOutOfTimeNamesTheContendedItem() {
        keys.next(Access.TRANSACT, Fate.SLOW_REQUEST, 3_000);
        Supplier<ObjectNode> response = cluster.start(1, "TransactWriteItems", transaction());
        time.pass(100);
        cluster.ok("UpdateItem", increment("k"));
        assertThat(response.get().findValuesAsText("Code"))
                .containsExactly("TransactionConflict", "None");
    }

    @Test
    void theReasonsOfACancellationWereTrueAtOneInstant() {
        cluster.ok("PutItem", put("stop", "a"));
        ObjectNode request = transaction();
        onlyIf(request.withObject("/TransactItems/0/Update"), "attribute_not_exists(id)");
        keys.next(Access.READ_ITEM, Fate.SLOW_REQUEST, 500);
        Supplier<ObjectNode> response = cluster.start(1, "TransactWriteItems", request);
        time.pass(100);
        cluster.ok("DeleteItem", key("stop"));
        cluster.ok("PutItem", put("k", "a"));
        assertThat(response.get().findValuesAsText("Code"))
                .containsExactlyInAnyOrder("None", "ConditionalCheckFailed");
    }

    @Test
    void transactionsOnOneItemSeldomConflictWithinANode() {
        List<Supplier<ObjectNode>> responses =
                Stream.generate(() -> cluster.start(0, "TransactWriteItems", transaction()))
                        .limit(50)
                        .toList();
        assertThat(responses).allMatch(response -> response.get().isEmpty());
        assertThat(counter()).isEqualTo(50);
        assertThat(keys.count(Access.TRANSACT)).isLessThan(75);
    }

    @Test
    void anUnconfirmedTransactionAppliesOnce() {
        keys.next(Access.TRANSACT, Fate.UNCONFIRMED);
        cluster.ok("TransactWriteItems", transaction());
        assertThat(counter()).isEqualTo(1);
    }

    @Test
    void aTokenMakesATransactionApplyExactlyOnceForTenMinutes() {
        ObjectNode request = transaction().put("ClientRequestToken", "t");
        keys.next(Access.TRANSACT, Fate.OVERLOADED);
        assertThat(error(cluster.call("TransactWriteItems", request)))
                .isEqualTo("ThrottlingException");
        Supplier<ObjectNode> concurrent = cluster.start(1, "TransactWriteItems", request);
        cluster.ok(2, "TransactWriteItems", request);
        assertThat(concurrent.get()).isEmpty();
        time.pass(599_000);
        cluster.ok("TransactWriteItems", request);
        assertThat(counter()).isEqualTo(1);
        time.pass(10_000);
        cluster.ok("TransactWriteItems", request);
        assertThat(counter()).isEqualTo(2);
    }

    @Test
    void aNewIndexHasTheWritesOfNodesWithTheOldDescription() {
        touchTable(2);
        cluster.ok("UpdateTable", Requests.addIndex("tbl", "h"));
        keys.next(Access.WRITE_ITEM, Fate.SLOW_REQUEST, 4_500);
        cluster.ok(2, "PutItem", put("slow", "a"));
        time.pass(20_000);
        cluster.ok(2, "PutItem", put("later", "a"));
        assertIndexed("h");
    }

    @Test
    void aBackfillKeepsAConcurrentWrite() {
        cluster.jobRunners = 1;
        cluster.ok("PutItem", put("k", "a"));
        cluster.ok("UpdateTable", Requests.addIndex("tbl", "h"));
        keys.next(Access.READ_ITEM, Fate.SLOW_REQUEST, 1_000);
        cluster.await(keys::hasRunScripts);
        cluster.ok(2, "UpdateItem", increment("k"));
        time.pass(5_000);
        assertThat(counter()).isEqualTo(1);
        assertIndexed("h");
    }

    @Test
    void aFurtherIndexRestartsTheBackfill() {
        IntStream.range(0, 1_000).forEach(i -> cluster.ok("PutItem", put("k" + i, "a")));
        cluster.ok("UpdateTable", Requests.addIndex("tbl", "h"));
        cluster.await(() -> keys.count(Access.WRITE_ITEM) > 1_900);
        cluster.ok("UpdateTable", Requests.addIndex("tbl", "id"));
        assertThat(cluster.ok("DescribeTable", table()).findValuesAsText("IndexStatus"))
                .containsExactly("ACTIVE", "CREATING", "CREATING");
        cluster.crash(1);
        time.pass(30_000);
        assertThat(indexed("h")).hasSize(1_000);
        assertThat(indexed("id")).hasSize(1_000);
    }

    @Test
    void aTableThatIsCreatedAgainIsEmptyAndUsableAtOnce() {
        cluster.ok("PutItem", put("old", "a"));
        touchTable(2);
        var _ = cluster.start(1, "DeleteTable", table());
        for (int i = 0;
                i < 1_000
                        && !error(cluster.call("CreateTable", Requests.table("tbl", "g")))
                                .isEmpty();
                i++) {
            touchTable(2);
        }
        cluster.ok(2, "PutItem", put("new", "a"));
        assertThat(cluster.items("Scan", table())).containsExactly(put("new", "a").get("Item"));
        time.pass(20_000);
        assertThat(keys.size()).isEqualTo(3);
    }

    @Test
    void aDeletionFinishesWithoutTheNodeThatBeganIt() {
        cluster.ok("PutItem", put("k", "a"));
        var _ = cluster.start(2, "DeleteTable", table());
        time.pass(100);
        cluster.crash(2);
        time.pass(20_000);
        assertThat(keys.size()).isZero();
    }

    @Test
    void theNameIsFreeWhenDeleteTableReturns() {
        Supplier<ObjectNode> deletion = cluster.start(1, "DeleteTable", table());
        time.pass(100);
        assertThat(cluster.call("UpdateTable", Requests.addIndex("tbl", "h")).toString())
                .contains("ResourceInUseException", "being deleted");
        assertThat(error(deletion.get())).isEmpty();
        cluster.ok(2, "CreateTable", Requests.table("tbl"));
    }

    @Test
    void aSlowPageIsFilledOrFails() {
        IntStream.range(0, 60).forEach(i -> cluster.ok("PutItem", put("k" + i, "a")));
        for (ObjectNode scan :
                List.of(table(), table().put("Limit", 60), table().put("IndexName", "by-g"))) {
            keys.next(Access.RANGE, Fate.SLOW_RESPONSE, 3_000);
            assertThat(cluster.ok("Scan", scan).path("Count").asInt()).isEqualTo(60);
            keys.next(Access.RANGE, Fate.SLOW_RESPONSE, 5_000);
            assertThat(cluster.call("Scan", scan).toString()).contains(UNKNOWN, "lower Limit");
        }
    }

    @Test
    void onlyALongPageWithoutALimitEndsEarly() {
        IntStream.range(0, 1_100).forEach(i -> cluster.ok("PutItem", put("k" + i, "a")));
        ObjectNode scan = table().put("IndexName", "by-g");
        keys.next(Access.RANGE, Fate.SLOW_RESPONSE, 3_000);
        ObjectNode page = cluster.ok("Scan", scan);
        assertThat(page.path("Count").asInt()).isBetween(1_000, 1_099);
        assertThat(page.has("LastEvaluatedKey")).isTrue();
        keys.next(Access.RANGE, Fate.SLOW_RESPONSE, 3_000);
        assertThat(cluster.ok("Scan", scan.put("Limit", 1_100)).path("Count").asInt())
                .isEqualTo(1_100);
    }

    @Test
    void aDeletionWaitsForItsAuditRecord() {
        List<Runnable> waiting = new ArrayList<>();
        cluster.auditStart = waiting::add;
        Supplier<ObjectNode> deletion = cluster.start(1, "DeleteTable", table());
        time.pass(500);
        cluster.ok("PutItem", put("k", "a"));
        waiting.getFirst().run();
        assertThat(error(deletion.get())).isEmpty();
    }
}
