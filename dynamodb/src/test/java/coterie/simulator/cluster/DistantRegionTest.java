package coterie.simulator.cluster;

import static coterie.dynamodb.Requests.errorName;
import static coterie.dynamodb.Requests.json;
import static org.assertj.core.api.Assertions.assertThat;

import coterie.cluster.api.FeedOutcome;
import coterie.cluster.api.FeedRequest;
import coterie.cluster.api.ListOutcome;
import coterie.cluster.api.ListRequest;
import coterie.cluster.api.StrongOutcome;
import coterie.cluster.api.StrongRequest;
import coterie.cluster.api.TransactionOutcome;
import coterie.cluster.api.TransactionRequest;
import coterie.cluster.bucket.BucketProperties;
import coterie.cluster.environment.Event;
import coterie.cluster.membership.log.ProposalResult;
import coterie.cluster.metadata.ClusterVersion;
import coterie.cluster.metadata.Command;
import coterie.cluster.register.Condition;
import coterie.dynamodb.DynamoDb;
import coterie.dynamodb.Requests;
import coterie.dynamodb.value.DynamoJson;
import coterie.ring.Key;
import coterie.storage.scan.ChangeFilter;
import coterie.storage.version.Content;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.SplittableRandom;
import java.util.function.Consumer;
import java.util.function.IntConsumer;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import tools.jackson.databind.JsonNode;
import tools.jackson.databind.node.ObjectNode;

/** Tables and strong keys for clients in the younger of two regions, 80 ms from the older one. */
@Tag("ci")
class DistantRegionTest extends TwoRegions {
    private static final Content VALUE = new Content("", new byte[1]);

    private final Map<Machine, DynamoDb> apis = new HashMap<>();
    private final Machine near = home.getFirst();
    private final Machine far = east.getFirst();

    DistantRegionTest() {
        super(Scenario.RepairConfig.DEFAULT.hints(), Scenario.RepairConfig.DEFAULT.repair());
        cluster.enableStrongKeys();
        propose(new Command.SetStrongCopies(3));
        propose(new Command.Upgrade(ClusterVersion.LATEST, node(near).adoptedEpoch()));
        cluster.machines()
                .forEach(machine ->
                        apis.put(machine, DynamoWorkload.startDynamoDb(machine.process())));
        execute(near, key("first"), StrongRequest.Read.READ);
        advanceMillis(5_000);
        call(near, "CreateTable", Requests.table("tbl", "g"));
    }

    private void propose(Command command) {
        assertThat(await(done -> node(near).propose(command, TIMEOUT_NANOS, done::accept)))
                .isInstanceOf(ProposalResult.Committed.class);
        advanceMillis(1_000);
    }

    private Object execute(Machine machine, Key key, StrongRequest.Action action) {
        return await(done ->
                node(machine)
                        .strongKeys()
                        .execute(
                                new StrongRequest(key, action, null, TIMEOUT_NANOS), done::accept));
    }

    private void store(Machine machine, Key key, Content value) {
        assertThat(execute(machine, key, new StrongRequest.Change(Condition.Always.ALWAYS, value)))
                .isInstanceOf(StrongOutcome.Changed.class);
    }

    private static TransactionRequest transaction(String id, int keys) {
        return new TransactionRequest(
                id,
                IntStream.range(0, keys)
                        .mapToObj(i ->
                                new TransactionRequest.Part(
                                        key("k" + i), Condition.Always.ALWAYS, VALUE))
                        .toList(),
                null,
                TIMEOUT_NANOS);
    }

    private void commit(TransactionRequest request) {
        assertThat(await(done -> node(far).strongKeys().transact(request, done::accept)))
                .isInstanceOf(TransactionOutcome.Committed.class);
    }

    private void send(
            Machine machine, String operation, JsonNode request, Consumer<JsonNode> listener) {
        apis.get(machine)
                .execute(
                        Requests.of(operation, DynamoJson.bytes(request), (_, _) -> true),
                        response -> listener.accept(DynamoJson.parse(response.body())));
    }

    private JsonNode call(Machine machine, String operation, JsonNode request) {
        JsonNode response =
                (JsonNode) await(done -> send(machine, operation, request, done::accept));
        assertThat(errorName(response)).as(response.path("message").asString()).isEmpty();
        return response;
    }

    private static ObjectNode item(Object id) {
        return json("{TableName:'tbl', Key:{id:{S:'$'}}}", id);
    }

    private static ObjectNode increment(Object id) {
        return item(id).setAll(
                        json(
                                "{UpdateExpression:'ADD n :n', ExpressionAttributeValues:{':n':{N:'1'}}}"));
    }

    private static ObjectNode incrementBoth() {
        return json("{TransactItems:[{Update:$}, {Update:$}]}", increment("a"), increment("b"));
    }

    private static ObjectNode query() {
        return json(
                "{TableName:'tbl', IndexName:'by-g', KeyConditionExpression:'g = :g',"
                        + " ExpressionAttributeValues:{':g':{S:'g'}}}");
    }

    private void load(int count) {
        for (int first = 0; first < count; first += 25) {
            List<ObjectNode> puts =
                    IntStream.range(first, first + 25)
                            .mapToObj(i -> json("{PutRequest:{Item:{id:{S:'$'}, g:{S:'g'}}}}", i))
                            .toList();
            call(near, "BatchWriteItem", json("{RequestItems:{tbl:$}}", puts));
        }
        advanceMillis(1_000);
    }

    @Test
    void aPagingClientReadsAnIndexThatTakesLongerThanTheTimeout() {
        load(2_100);
        for (ObjectNode request : List.of(query(), query().put("Limit", 5_000))) {
            List<JsonNode> ids = new ArrayList<>();
            do {
                JsonNode page = call(far, "Query", request);
                ids.addAll(page.path("Items").findValues("id"));
                request.set("ExclusiveStartKey", page.get("LastEvaluatedKey"));
            } while (request.hasNonNull("ExclusiveStartKey"));
            assertThat(ids).hasSize(2_100).doesNotHaveDuplicates();
        }
        assertThat(call(far, "Query", query().put("Limit", 1_000)).path("Items")).hasSize(1_000);
    }

    @ParameterizedTest
    @CsvSource({
        "false, false, 1",
        "false, false, 3",
        "true, false, 1",
        "false, true, 1",
        "true, true, 1"
    })
    void neitherRegionStarvesOnABusyItem(boolean homeTransacts, boolean eastTransacts, int nodes) {
        List<String> errors = new ArrayList<>();
        long end = cluster.scheduler().now() + 15_000 * Scenario.MILLIS;
        for (int i = 0; i < nodes; i++) {
            incrementUntil(end, home.get(i), homeTransacts, errors);
            incrementUntil(end, east.get(i), eastTransacts, errors);
        }
        advanceMillis(21_000);
        assertThat(errors)
                .containsOnly("")
                .hasSize(call(near, "GetItem", item("a")).at("/Item/n/N").asInt());
    }

    private void incrementUntil(long end, Machine machine, boolean transacts, List<String> errors) {
        send(
                machine,
                transacts ? "TransactWriteItems" : "UpdateItem",
                transacts ? incrementBoth() : increment("a"),
                response -> {
                    errors.add(errorName(response));
                    if (cluster.scheduler().now() < end) {
                        cluster.scheduler()
                                .after(
                                        30 * Scenario.MILLIS,
                                        "a client",
                                        () -> incrementUntil(end, machine, transacts, errors));
                    }
                });
    }

    @Test
    void theLargestTransactionCommitsAlthoughAKeyIsHeld() {
        node(east.getLast()).strongKeys().transact(transaction("rival", 64), _ -> {});
        advanceMillis(100);
        commit(transaction("large", TransactionRequest.MAX_KEYS));
        assertThat(cluster.eventCounts()).containsKey(Event.TRANSACTION_RETRIED);
    }

    @Test
    void aFeedAdvancesWhenItsPagesRunOutOfTime() {
        String bucket = key("k").bucket();
        propose(new Command.SetBucket(bucket, BucketProperties.DEFAULT.withFeed(600_000, 1)));
        commit(transaction("load", 128));
        advanceMillis(2_000);
        ChangeFilter filter =
                new ChangeFilter(bucket, true, new byte[0], 0, cluster.partitioner().partitions());
        FeedRequest request = new FeedRequest(filter, null, false, 1_000, 0, 800 * Scenario.MILLIS);
        Set<Key> seen = new HashSet<>();
        while (seen.size() < 128) {
            FeedRequest next = request;
            var page =
                    (FeedOutcome.Events)
                            await(done -> node(far).feeds().changes(next, done::accept));
            assertThat(page.events()).hasSizeBetween(1, 127);
            page.events().forEach(event -> seen.add(event.key()));
            request = request.after(page.cursor(), 0);
        }
    }

    @Test
    void aListingAdvancesWhenItsPagesRunOutOfTime() {
        // A scan that the simulator rejects would make its replica overdue, which fails a page.
        cluster.beginHealing();
        byte[] large = new byte[300_000];
        new SplittableRandom(1).nextBytes(large);
        IntStream.range(0, 30)
                .forEach(i ->
                        store(near, Key.of("big@", key("c/" + i).bytes()), new Content("", large)));
        List<byte[]> keys = new ArrayList<>();
        byte[] after = null;
        do {
            ListRequest request =
                    new ListRequest("big@", new byte[0], after, 100, TIMEOUT_NANOS / 10);
            var page =
                    (ListOutcome.Listed)
                            await(done -> node(far).strongKeys().listStrong(request, done::accept));
            keys.addAll(page.keys());
            after = page.next();
        } while (after != null);
        assertThat(keys).hasSize(30).doesNotHaveDuplicates();
    }

    @Test
    void anAcceptedLossRebuildsTheIndex() {
        load(50);
        propose(new Command.AcceptLoss(node(near).adoptedEpoch()));
        assertThat(call(far, "DescribeTable", json("{TableName:'tbl'}")).toString())
                .doesNotContainPattern("(Table|Index)Status...ACTIVE");
        advanceMillis(30_000);
        assertThat(call(far, "Query", query()).path("Items")).hasSize(50);
    }

    /** The fewest whole round trips of several runs, which leaves out cold caches and probes. */
    private long roundTrips(IntConsumer request) {
        long fewest = Long.MAX_VALUE;
        for (int run = 0; run < 6; run++) {
            advanceMillis(250);
            long start = cluster.scheduler().now();
            request.accept(run);
            fewest =
                    Math.min(
                            fewest,
                            (cluster.scheduler().now() - start)
                                    / (2 * Scenario.REGION_DELAY_NANOS));
        }
        return fewest;
    }

    private long roundTrips(String operation, JsonNode request) {
        return roundTrips(_ -> call(far, operation, request));
    }

    @Test
    void requestsTakeTheRoundTripsThatTheManualStates() {
        load(100);
        call(near, "CreateTable", Requests.table("plain"));
        assertThat(roundTrips(_ -> store(far, key("k"), VALUE))).isBetween(1L, 2L);
        assertThat(roundTrips(_ -> execute(far, key("k"), StrongRequest.Read.READ))).isEqualTo(1);
        assertThat(roundTrips(run -> commit(transaction("t" + run, 16)))).isEqualTo(3);
        assertThat(roundTrips(run -> commit(transaction("u" + run, 17)))).isEqualTo(4);
        assertThat(roundTrips("GetItem", item(1))).isEqualTo(1);
        assertThat(roundTrips("PutItem", json("{TableName:'plain', Item:{id:{S:'k'}}}")))
                .isBetween(1L, 2L);
        assertThat(
                        roundTrips(
                                "Query",
                                query().put("TableName", "plain")
                                        .put("KeyConditionExpression", "id = :g")
                                        .without("IndexName")))
                .isEqualTo(1);
        assertThat(roundTrips("UpdateItem", increment(1))).isBetween(2L, 3L);
        assertThat(
                        roundTrips(run ->
                                call(
                                        far,
                                        "PutItem",
                                        json(
                                                "{TableName:'tbl', Item:{id:{S:'k'}, g:{S:'$'}}}",
                                                run))))
                .isBetween(3L, 5L);
        assertThat(
                        roundTrips(
                                "TransactGetItems",
                                json("{TransactItems:[{Get:$}, {Get:$}]}", item(1), item(2))))
                .isEqualTo(2);
        assertThat(roundTrips("TransactWriteItems", incrementBoth())).isEqualTo(4);
        assertThat(roundTrips("Query", query().put("Limit", 32))).isEqualTo(2);
        assertThat(roundTrips("Query", query().put("Limit", 100))).isEqualTo(5);
    }

    @Test
    void anIndexScanReadsTheItemsOfSeveralPartitionsTogether() {
        IntStream.range(0, 30)
                .forEach(i ->
                        call(
                                near,
                                "PutItem",
                                json("{TableName:'tbl', Item:{id:{S:'$'}, g:{S:'$'}}}", i, i)));
        assertThat(roundTrips("Scan", json("{TableName:'tbl', IndexName:'by-g'}")))
                .isEqualTo(roundTrips("Scan", json("{TableName:'tbl'}")) + 1);
    }
}
