package coterie.dynamodb;

import static coterie.dynamodb.Requests.errorName;
import static coterie.dynamodb.Requests.json;
import static org.assertj.core.api.Assertions.assertThat;

import coterie.dynamodb.ScriptedStrongKeys.Access;
import coterie.dynamodb.ScriptedStrongKeys.Behavior;
import coterie.dynamodb.table.StorageKeys;
import coterie.dynamodb.value.DynamoJson;
import coterie.ring.property.Gen;
import coterie.ring.property.Property;
import coterie.storage.testkit.VirtualTime;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.SortedSet;
import java.util.TreeSet;
import java.util.UUID;
import java.util.function.BiPredicate;
import java.util.function.Supplier;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import tools.jackson.databind.JsonNode;
import tools.jackson.databind.node.ObjectNode;
import tools.jackson.databind.node.StringNode;

/**
 * Tests each correctness rule of the store with a scripted order of delays and failures. {@link
 * PlantedFaultsTest} shows that the tests fail if their rules are broken. An <em>entry</em> is an
 * index entry, and the <em>collector</em> removes entries that no item refers to.
 */
class StoreRulesTest {
    private static final String UNKNOWN_OUTCOME_ERROR = "InternalServerError";
    private static final long ELEVEN_MINUTES = 660_000;

    private final FakeDynamoCluster cluster = new FakeDynamoCluster();
    private final ScriptedStrongKeys keys = cluster.keys;
    private final VirtualTime time = cluster.time;

    StoreRulesTest() {
        cluster.callSuccessfully("CreateTable", Requests.table("tbl", "g"));
    }

    private static ObjectNode tableRequest() {
        return json("{TableName:'tbl'}");
    }

    private static ObjectNode keyRequest(String id) {
        return json("{TableName:'tbl', Key:{id:{S:'$'}}}", id);
    }

    private static ObjectNode put(String id, String group) {
        return json("{TableName:'tbl', Item:{id:{S:'$'}, g:{S:'$'}, h:{S:'$'}}}", id, group, group);
    }

    private ObjectNode expiringPut(String id, long seconds) {
        ObjectNode put = put(id, "a");
        put.withObjectProperty("Item")
                .set("t", json("{N:'$'}", time.wallMillis() / 1_000 + seconds));
        return put;
    }

    private static ObjectNode increment(String id) {
        return keyRequest(id)
                .setAll(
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
                onlyIf(keyRequest("stop"), "attribute_not_exists(id)"));
    }

    private int readCounter() {
        return cluster.callSuccessfully("GetItem", keyRequest("k")).at("/Item/n/N").asInt();
    }

    private List<JsonNode> scanIndex(String attribute) {
        return cluster.readAllPages("Scan", tableRequest().put("IndexName", "by-" + attribute));
    }

    private void assertIndexMatchesTable(String attribute) {
        assertThat(keys.areAllScriptsConsumed()).isTrue();
        assertThat(scanIndex(attribute))
                .containsExactlyInAnyOrderElementsOf(cluster.readAllPages("Scan", tableRequest()));
    }

    private void setTimeToLive(boolean isEnabled) {
        cluster.callSuccessfully(
                "UpdateTimeToLive",
                tableRequest()
                        .set(
                                "TimeToLiveSpecification",
                                json("{AttributeName:'t', Enabled:$}", isEnabled)));
        time.advanceMillis(20_000);
    }

    /** Fills the table caches of both event loops of a node. */
    private void warmTableCaches(int node) {
        for (int loop = 0; loop < 2; loop++) {
            assertThat(cluster.sendAsync(node, "GetItem", keyRequest("k")).get()).isNotNull();
        }
    }

    @Test
    void clientsOfAHotCounterLoseNothingAndSeeNoErrors() {
        List<String> errors = new ArrayList<>();
        for (int client = 0; client < 64; client++) {
            incrementUntil(client % 3, 6_000 * VirtualTime.MILLI, errors);
        }
        time.advanceMillis(12_000);
        assertThat(errors).containsOnly("").hasSize(readCounter());
        assertThat(keys.accessCount(Access.WRITE_ITEM)).isLessThan(errors.size() / 4);
    }

    private void incrementUntil(int node, long endNanos, List<String> errors) {
        cluster.send(
                node,
                "UpdateItem",
                DynamoJson.bytes(increment("k")),
                response -> {
                    errors.add(errorName(response));
                    if (time.nanos() < endNanos) {
                        incrementUntil(node, endNanos, errors);
                    }
                });
    }

    @Test
    void conditionIsNotEvaluatedOnAnEarlierRead() {
        keys.scriptNext(Access.READ_ITEM, Behavior.SLOW_RESPONSE, 500);
        var _ = cluster.sendAsync(0, "UpdateItem", onlyIf(increment("k"), "attribute_exists(id)"));
        time.advanceMillis(50);
        cluster.callSuccessfully(1, "PutItem", put("k", "a"));
        cluster.callSuccessfully("UpdateItem", onlyIf(increment("k"), "attribute_exists(id)"));
    }

    @Test
    void aConditionDoesNotFailOnAStateThatIsNeverStored() {
        keys.scriptNext(Access.WRITE_ITEM, Behavior.REQUEST_LOST);
        keys.scriptNext(Access.READ_ITEM, Behavior.SLOW_RESPONSE, 500);
        var _ = cluster.sendAsync(0, "UpdateItem", onlyIf(increment("k"), "attribute_exists(id)"));
        time.advanceMillis(50);
        var _ = cluster.sendAsync(0, "PutItem", put("k", "a"));
        time.advanceMillis(50);
        assertThat(
                        errorName(
                                cluster.call(
                                        "PutItem",
                                        onlyIf(put("k", "b"), "attribute_not_exists(id)"))))
                .isEqualTo(UNKNOWN_OUTCOME_ERROR);
    }

    @Test
    void anUnknownOutcomeIsNotRetried() {
        keys.scriptNext(Access.WRITE_ITEM, Behavior.RESPONSE_LOST);
        String error = errorName(cluster.call("UpdateItem", increment("k")));
        assertThat(readCounter()).isEqualTo(1);
        assertThat(error).isEqualTo(UNKNOWN_OUTCOME_ERROR);
    }

    @Test
    void theLimitCountsItemsBeforeTheFilter() {
        Stream.of("a", "b", "c").forEach(id -> cluster.callSuccessfully("PutItem", put(id, "a")));
        ObjectNode page =
                cluster.callSuccessfully(
                        "Scan", tableRequest().put("Limit", 2).put("FilterExpression", "g <> h"));
        assertThat(page.remove("LastEvaluatedKey")).isNotNull();
        assertThat(page).isEqualTo(json("{Count:0, ScannedCount:2, Items:[]}"));
    }

    @Test
    void queriesReturnLongSortKeysInOrder() {
        cluster.callSuccessfully("CreateTable", Requests.sortedTable("sorted", "S"));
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
                    cluster.callSuccessfully(
                            "PutItem",
                            json(
                                    "{TableName:'sorted', Item:{id:{S:'p'}, sk:{S:$}}}",
                                    StringNode.valueOf(key)));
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
                        operators.forEach((operator, predicate) -> {
                            ObjectNode query =
                                    json(
                                            "{TableName:'sorted', Limit:7,"
                                                    + " KeyConditions:{id:{ComparisonOperator:'EQ',"
                                                    + " AttributeValueList:[{S:'p'}]}, sk:{ComparisonOperator:'$',"
                                                    + " AttributeValueList:[{S:$}]}}}",
                                            operator,
                                            StringNode.valueOf(bound));
                            List<String> expected =
                                    stored.stream()
                                            .filter(key -> predicate.test(key, bound))
                                            .toList();
                            assertThat(sortKeysOf(query)).isEqualTo(expected);
                            assertThat(sortKeysOf(query.put("ScanIndexForward", false)))
                                    .isEqualTo(expected.reversed());
                        }));
    }

    private List<String> sortKeysOf(ObjectNode query) {
        return cluster.readAllPages("Query", query).stream()
                .map(item -> item.at("/sk/S").asString())
                .toList();
    }

    @Test
    void segmentsReturnEachItemOnce() {
        IntStream.range(0, 60).forEach(i -> cluster.callSuccessfully("PutItem", put("k" + i, "a")));
        for (int total : List.of(1, 3, 16, 37)) {
            assertThat(
                            IntStream.range(0, total)
                                    .boxed()
                                    .flatMap(segment ->
                                            cluster
                                                    .readAllPages(
                                                            "Scan",
                                                            tableRequest()
                                                                    .put("Limit", 13)
                                                                    .put("Segment", segment)
                                                                    .put("TotalSegments", total))
                                                    .stream()))
                    .hasSize(60)
                    .doesNotHaveDuplicates();
        }
    }

    @Test
    void anIndexMatchesItsTableWhicheverWriteFails() {
        for (Access access : List.of(Access.WRITE_INDEX_ENTRY, Access.WRITE_ITEM, Access.DELETE)) {
            for (Behavior behavior :
                    List.of(Behavior.REQUEST_LOST, Behavior.RESPONSE_LOST, Behavior.OVERLOADED)) {
                cluster.callSuccessfully("PutItem", put(access + " " + behavior, "a"));
                keys.scriptNext(access, behavior);
                cluster.call("PutItem", put(access + " " + behavior, "b"));
                time.advanceMillis(100);
                assertIndexMatchesTable("g");
            }
        }
        time.advanceMillis(ELEVEN_MINUTES);
        assertThat(keys.liveKeyCount())
                .as("the table description, and 9 items with one index entry each")
                .isEqualTo(1 + 2 * 9);
    }

    @Test
    void aLateRemovalDoesNotHitANewEntry() {
        cluster.callSuccessfully("PutItem", put("k", "a"));
        keys.scriptNext(Access.DELETE, Behavior.SLOW_REQUEST, 1_000);
        cluster.callSuccessfully("PutItem", put("k", "b"));
        cluster.callSuccessfully("PutItem", put("k", "a"));
        assertIndexMatchesTable("g");
        time.advanceMillis(2_000);
        assertIndexMatchesTable("g");
    }

    @Test
    void theCollectorSparesTheEntryOfASlowWrite() {
        keys.scriptNext(Access.WRITE_ITEM, Behavior.SLOW_REQUEST, 3_000);
        assertIndexSurvivesCleanupDuringWrite();
    }

    @Test
    void minorityWriteCannotApplyAfterIndexCleanup() {
        keys.scriptNext(Access.WRITE_ITEM, Behavior.STORED_ON_MINORITY);
        assertIndexSurvivesCleanupDuringWrite();
    }

    @Test
    void stalledWriterDoesNotWriteAfterIndexCleanup() {
        keys.scriptNext(Access.WRITE_INDEX_ENTRY, Behavior.SLOW_RESPONSE, ELEVEN_MINUTES);
        assertIndexSurvivesCleanupDuringWrite();
    }

    @Test
    void entriesBeyondTheCollectorsLimitWaitForTheNextRead() {
        // Each of the two loops has half of the node's limit.
        for (int i = 0; i < 5_007; i++) {
            keys.scriptNext(Access.WRITE_ITEM, Behavior.REQUEST_LOST);
            cluster.call("PutItem", put("k", "a"));
        }
        for (int remaining : List.of(7, 0)) {
            assertThat(scanIndex("g")).isEmpty();
            time.advanceMillis(ELEVEN_MINUTES);
            assertThat(keys.liveKeyCount()).isEqualTo(1 + remaining);
        }
    }

    private void assertIndexSurvivesCleanupDuringWrite() {
        var _ = cluster.sendAsync(1, "PutItem", put("k", "a"));
        time.advanceMillis(100);
        assertThat(scanIndex("g")).isEmpty();
        time.advanceMillis(ELEVEN_MINUTES);
        keys.applyMinorityWrites();
        assertIndexMatchesTable("g");
    }

    @Test
    void aQueryFindsAnItemWhoseExpiryChangesMeanwhile() {
        setTimeToLive(true);
        cluster.callSuccessfully("PutItem", expiringPut("k", 100));
        keys.scriptNext(Access.RANGE, Behavior.SLOW_RESPONSE, 1_000);
        Supplier<ObjectNode> query =
                cluster.sendAsync(
                        1,
                        "Query",
                        tableRequest()
                                .setAll(
                                        json(
                                                "{IndexName:'by-g', KeyConditionExpression:'g = :g',"
                                                        + " ExpressionAttributeValues:{':g':{S:'a'}}}")));
        time.advanceMillis(100);
        cluster.callSuccessfully("PutItem", expiringPut("k", 200));
        assertThat(query.get().path("Items")).hasSize(1);
        time.advanceMillis(10_000);
        assertThat(keys.liveKeyCount()).isEqualTo(3);
    }

    @Test
    void entriesLiveAsLongAsTheirItems() {
        cluster.callSuccessfully("PutItem", expiringPut("older than the setting", 100));
        cluster.callSuccessfully("PutItem", expiringPut("six years ago", -6L * 365 * 86_400));
        cluster.callSuccessfully("PutItem", expiringPut("milliseconds", time.wallMillis()));
        setTimeToLive(true);
        cluster.callSuccessfully("PutItem", expiringPut("extended", 10));
        cluster.callSuccessfully("PutItem", expiringPut("extended", 300));
        time.advanceMillis(200_000);
        assertIndexMatchesTable("g");
        setTimeToLive(false);
        time.advanceMillis(ELEVEN_MINUTES);
        assertThat(scanIndex("g"))
                .map(item -> item.at("/id/S").asString())
                .containsExactlyInAnyOrder("six years ago", "milliseconds", "extended");
    }

    @Test
    void aTransactionHoldsTheItemsThatItOnlyChecks() {
        keys.scriptNext(Access.TRANSACT, Behavior.SLOW_REQUEST, 500);
        Supplier<ObjectNode> response = cluster.sendAsync(1, "TransactWriteItems", transaction());
        time.advanceMillis(100);
        cluster.callSuccessfully("PutItem", put("stop", "a"));
        assertThat(readCounter()).isZero();
        assertThat(response.get().findValuesAsString("Code"))
                .containsExactly("None", "ConditionalCheckFailed");
    }

    @Test
    void aTransactionThatRunsOutOfTimeNamesTheContendedItem() {
        keys.scriptNext(Access.TRANSACT, Behavior.SLOW_REQUEST, 3_000);
        Supplier<ObjectNode> response = cluster.sendAsync(1, "TransactWriteItems", transaction());
        time.advanceMillis(100);
        cluster.callSuccessfully("UpdateItem", increment("k"));
        assertThat(response.get().findValuesAsString("Code"))
                .containsExactly("TransactionConflict", "None");
    }

    @Test
    void theReasonsOfACancellationWereTrueAtOneInstant() {
        cluster.callSuccessfully("PutItem", put("stop", "a"));
        ObjectNode request = transaction();
        onlyIf(request.withObject("/TransactItems/0/Update"), "attribute_not_exists(id)");
        keys.scriptNext(Access.READ_ITEM, Behavior.SLOW_REQUEST, 500);
        Supplier<ObjectNode> response = cluster.sendAsync(1, "TransactWriteItems", request);
        time.advanceMillis(100);
        cluster.callSuccessfully("DeleteItem", keyRequest("stop"));
        cluster.callSuccessfully("PutItem", put("k", "a"));
        assertThat(response.get().findValuesAsString("Code"))
                .containsExactlyInAnyOrder("None", "ConditionalCheckFailed");
    }

    @Test
    void transactionsOnOneItemSeldomConflictWithinANode() {
        List<Supplier<ObjectNode>> responses =
                Stream.generate(() -> cluster.sendAsync(0, "TransactWriteItems", transaction()))
                        .limit(50)
                        .toList();
        assertThat(responses).allMatch(response -> response.get().isEmpty());
        assertThat(readCounter()).isEqualTo(50);
        assertThat(keys.accessCount(Access.TRANSACT)).isLessThan(75);
    }

    @Test
    void anUnconfirmedTransactionAppliesOnce() {
        keys.scriptNext(Access.TRANSACT, Behavior.RESPONSE_LOST);
        cluster.callSuccessfully("TransactWriteItems", transaction());
        assertThat(readCounter()).isEqualTo(1);
    }

    @Test
    void aTokenMakesATransactionApplyExactlyOnceForTenMinutes() {
        ObjectNode request = transaction().put("ClientRequestToken", "t");
        keys.scriptNext(Access.TRANSACT, Behavior.OVERLOADED);
        assertThat(errorName(cluster.call("TransactWriteItems", request)))
                .isEqualTo("ThrottlingException");
        Supplier<ObjectNode> concurrent = cluster.sendAsync(1, "TransactWriteItems", request);
        cluster.callSuccessfully(2, "TransactWriteItems", request);
        assertThat(concurrent.get()).isEmpty();
        time.advanceMillis(599_000);
        cluster.callSuccessfully("TransactWriteItems", request);
        assertThat(readCounter()).isEqualTo(1);
        time.advanceMillis(10_000);
        cluster.callSuccessfully("TransactWriteItems", request);
        assertThat(readCounter()).isEqualTo(2);
    }

    @Test
    void aNewIndexHasTheWritesOfNodesWithTheOldDescription() {
        warmTableCaches(2);
        cluster.callSuccessfully("UpdateTable", Requests.addIndex("tbl", "h"));
        keys.scriptNext(Access.WRITE_ITEM, Behavior.SLOW_REQUEST, 4_500);
        cluster.callSuccessfully(2, "PutItem", put("slow", "a"));
        time.advanceMillis(20_000);
        cluster.callSuccessfully(2, "PutItem", put("later", "a"));
        assertIndexMatchesTable("h");
    }

    @Test
    void aBackfillKeepsAConcurrentWrite() {
        cluster.jobRunnerCount = 1;
        cluster.callSuccessfully("PutItem", put("k", "a"));
        cluster.callSuccessfully("UpdateTable", Requests.addIndex("tbl", "h"));
        keys.scriptNext(Access.READ_ITEM, Behavior.SLOW_REQUEST, 1_000);
        cluster.await(keys::areAllScriptsConsumed);
        cluster.callSuccessfully(2, "UpdateItem", increment("k"));
        time.advanceMillis(5_000);
        assertThat(readCounter()).isEqualTo(1);
        assertIndexMatchesTable("h");
    }

    @Test
    void aFurtherIndexRestartsTheFirstPassOfTheBackfill() {
        assertFurtherIndexIsComplete(
                () -> cluster.await(() -> keys.accessCount(Access.WRITE_ITEM) > 1_900));
    }

    @Test
    void aFurtherIndexRestartsTheSecondPassOfTheBackfill() {
        assertFurtherIndexIsComplete(() -> {
            cluster.await(() -> keys.accessCount(Access.WRITE_ITEM) >= 2_000);
            long pages = keys.accessCount(Access.RANGE);
            // The first pass has a few pages left, and the second has about 30.
            cluster.await(() -> keys.accessCount(Access.RANGE) > pages + 12);
        });
    }

    private void assertFurtherIndexIsComplete(Runnable advanceBackfill) {
        IntStream.range(0, 1_000)
                .forEach(i -> cluster.callSuccessfully("PutItem", put("k" + i, "a")));
        cluster.callSuccessfully("UpdateTable", Requests.addIndex("tbl", "h"));
        advanceBackfill.run();
        cluster.callSuccessfully("UpdateTable", Requests.addIndex("tbl", "id"));
        assertThat(
                        cluster.callSuccessfully("DescribeTable", tableRequest())
                                .findValuesAsString("IndexStatus"))
                .containsExactly("ACTIVE", "CREATING", "CREATING");
        cluster.crash(1);
        time.advanceMillis(30_000);
        // The newer index comes first, because reading an item repairs its entries.
        assertThat(scanIndex("id")).hasSize(1_000);
        assertThat(scanIndex("h")).hasSize(1_000);
    }

    @Test
    void aTableThatIsCreatedAgainIsEmptyAndUsableAtOnce() {
        cluster.callSuccessfully("PutItem", put("old", "a"));
        warmTableCaches(2);
        var _ = cluster.sendAsync(1, "DeleteTable", tableRequest());
        for (int i = 0;
                i < 1_000
                        && !errorName(cluster.call("CreateTable", Requests.table("tbl", "g")))
                                .isEmpty();
                i++) {
            warmTableCaches(2);
        }
        cluster.callSuccessfully(2, "PutItem", put("new", "a"));
        assertThat(cluster.readAllPages("Scan", tableRequest()))
                .containsExactly(put("new", "a").get("Item"));
        time.advanceMillis(20_000);
        assertThat(keys.liveKeyCount()).isEqualTo(3);
    }

    @Test
    void aDeletionFinishesWithoutTheNodeThatBeganIt() {
        cluster.callSuccessfully("PutItem", put("k", "a"));
        var _ = cluster.sendAsync(2, "DeleteTable", tableRequest());
        time.advanceMillis(100);
        cluster.crash(2);
        time.advanceMillis(20_000);
        assertThat(keys.liveKeyCount()).isZero();
    }

    @Test
    void theNameIsFreeWhenDeleteTableReturns() {
        Supplier<ObjectNode> deletion = cluster.sendAsync(1, "DeleteTable", tableRequest());
        time.advanceMillis(100);
        assertThat(cluster.call("UpdateTable", Requests.addIndex("tbl", "h")).toString())
                .contains("ResourceInUseException", "being deleted");
        assertThat(errorName(deletion.get())).isEmpty();
        cluster.callSuccessfully(2, "CreateTable", Requests.table("tbl"));
    }

    @Test
    void slowScanReturnsAFullPageOrFails() {
        IntStream.range(0, 60).forEach(i -> cluster.callSuccessfully("PutItem", put("k" + i, "a")));
        for (ObjectNode scan :
                List.of(
                        tableRequest(),
                        tableRequest().put("Limit", 60),
                        tableRequest().put("IndexName", "by-g"))) {
            keys.scriptNext(Access.RANGE, Behavior.SLOW_RESPONSE, 3_000);
            assertThat(cluster.callSuccessfully("Scan", scan).path("Count").asInt()).isEqualTo(60);
            keys.scriptNext(Access.RANGE, Behavior.SLOW_RESPONSE, 5_000);
            assertThat(cluster.call("Scan", scan).toString())
                    .contains(UNKNOWN_OUTCOME_ERROR, "lower Limit");
        }
    }

    @Test
    void slowScanEndsAtHalfTimeOnlyWithoutLimitAndAfter1000Items() {
        IntStream.range(0, 1_100)
                .forEach(i -> cluster.callSuccessfully("PutItem", put("k" + i, "a")));
        ObjectNode scan = tableRequest().put("IndexName", "by-g");
        keys.scriptNext(Access.RANGE, Behavior.SLOW_RESPONSE, 3_000);
        ObjectNode page = cluster.callSuccessfully("Scan", scan);
        assertThat(page.path("Count").asInt()).isBetween(1_000, 1_099);
        assertThat(page.has("LastEvaluatedKey")).isTrue();
        keys.scriptNext(Access.RANGE, Behavior.SLOW_RESPONSE, 3_000);
        assertThat(cluster.callSuccessfully("Scan", scan.put("Limit", 1_100)).path("Count").asInt())
                .isEqualTo(1_100);
    }

    @Test
    void aPageThatWouldTimeOutEndsEarlyUnlessItsLimitIsSmall() {
        IntStream.range(0, 300)
                .forEach(i -> cluster.callSuccessfully("PutItem", put("k" + i, "a")));
        for (int limit : List.of(100, 300)) {
            keys.scriptNext(Access.RANGE, Behavior.SLOW_RESPONSE, 4_500);
            ObjectNode page =
                    cluster.callSuccessfully(
                            "Scan", tableRequest().put("IndexName", "by-g").put("Limit", limit));
            assertThat(page.path("Count").asInt()).isBetween(100, 299);
            assertThat(page.has("LastEvaluatedKey")).isTrue();
        }
    }

    @Test
    void anIndexIsUnreadableAfterALossUntilItIsRebuilt() {
        cluster.callSuccessfully("PutItem", put("k", "a"));
        long id =
                UUID.fromString(
                                cluster.call("DescribeTable", tableRequest())
                                        .findPath("TableId")
                                        .asString())
                        .getMostSignificantBits();
        var rollBack = keys.checkpoint();
        cluster.callSuccessfully("PutItem", put("k", "b"));
        time.advanceMillis(100);
        warmTableCaches(0);
        rollBack.accept(key -> key.bucket().equals(StorageKeys.bucket(id)));
        cluster.lossEpoch = 7;
        assertThat(cluster.call("Scan", tableRequest().put("IndexName", "by-g")).toString())
                .contains("by-g is being rebuilt");
        assertThat(cluster.call("DescribeTable", tableRequest()).toString())
                .doesNotContainPattern("(Table|Index)Status...ACTIVE");
        time.advanceMillis(20_000);
        assertIndexMatchesTable("g");
    }

    @Test
    void aDeletionWaitsForItsAuditRecord() {
        List<Runnable> waiting = new ArrayList<>();
        cluster.auditRecordWriter = waiting::add;
        Supplier<ObjectNode> deletion = cluster.sendAsync(1, "DeleteTable", tableRequest());
        time.advanceMillis(500);
        cluster.callSuccessfully("PutItem", put("k", "a"));
        waiting.getFirst().run();
        assertThat(errorName(deletion.get())).isEmpty();
    }
}
