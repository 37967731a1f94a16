package coterie.simulator.cluster;

import static coterie.dynamodb.Requests.errorName;
import static coterie.dynamodb.Requests.json;

import coterie.dynamodb.DynamoDb;
import coterie.dynamodb.Requests;
import coterie.dynamodb.store.Offloading;
import coterie.dynamodb.value.DynamoJson;
import coterie.features.strong.register.Linearizability;
import coterie.features.strong.register.Linearizability.ModelOperation;
import coterie.features.strong.register.Linearizability.ObservedResponse;
import coterie.features.strong.register.Linearizability.Request;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.SplittableRandom;
import java.util.function.Consumer;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import tools.jackson.databind.JsonNode;
import tools.jackson.databind.node.MissingNode;
import tools.jackson.databind.node.ObjectNode;

/**
 * Clients of the DynamoDB API on simulated nodes: writers and readers of indexed items, bank
 * transfers, and a table that is deleted and created again.
 *
 * <p>For the linearizability check, a page of an index counts as a read of every item. The
 * attribute {@code w} holds the id of the write. The attribute {@code g}, the key of the index
 * {@code by-g}, is constant. The attribute {@code h} changes, and its index {@code by-h} is added
 * during the run.
 */
final class DynamoWorkload {
    private static final int ITEMS = 4;
    private static final int ACCOUNTS = 4;
    private static final long TIMEOUT_NANOS = 6_000 * Scenario.MILLIS;

    private final SimulatedCluster cluster;
    private final StrongKeyWorkload strongKeyWorkload;
    private final SplittableRandom random;
    private final Map<SimulatedProcess, DynamoDb> nodes = new HashMap<>();
    private final List<List<Request>> histories =
            Stream.<List<Request>>generate(ArrayList::new).limit(ITEMS).toList();
    private final long[] lastReadWriteIds = new long[ITEMS];
    private final List<String> violations = new ArrayList<>();
    private final Map<String, Integer> successes;
    private long lastWriteId;
    private boolean hasReadNewIndex;
    private boolean hasEnded;

    DynamoWorkload(SimulatedCluster cluster, Map<String, Integer> successes) {
        this.cluster = cluster;
        this.successes = successes;
        this.strongKeyWorkload = new StrongKeyWorkload(cluster);
        this.random = new SplittableRandom(~cluster.scenario().seed());
    }

    void start() {
        strongKeyWorkload.start();
        retryUntilDone(
                "CreateTable",
                Requests.table("items", "g"),
                "already exists",
                () -> {
                    IntStream.range(0, 4).forEach(_ -> runItemClient());
                    cluster.scheduler()
                            .after(
                                    TIMEOUT_NANOS,
                                    "a new index",
                                    () ->
                                            retryUntilDone(
                                                    "UpdateTable",
                                                    Requests.addIndex("items", "h"),
                                                    "already exists",
                                                    () -> {}));
                });
        retryUntilDone(
                "CreateTable",
                Requests.table("bank"),
                "already exists",
                () -> IntStream.range(0, 2).forEach(_ -> runBankClient()));
        recreateTable();
    }

    private long now() {
        return cluster.scheduler().now();
    }

    private void afterRandomDelay(Runnable next) {
        cluster.scheduler()
                .after(random.nextLong(400 * Scenario.MILLIS), "a DynamoDB client", next);
    }

    /**
     * Sends a request to a random running node. The listener receives the response or, after a
     * timeout, an InternalServerError, which means an unknown outcome.
     */
    private void send(String operation, JsonNode request, Consumer<JsonNode> listener) {
        boolean[] isDone = {false};
        Consumer<JsonNode> respondOnce =
                response -> {
                    if (!isDone[0] && !hasEnded && !strongKeyWorkload.hasAcceptedLoss()) {
                        isDone[0] = true;
                        check(!response.toString().contains("Internal error"), response);
                        successes.merge(
                                request.path("IndexName").asString(operation),
                                errorName(response).isEmpty() ? 1 : 0,
                                Integer::sum);
                        listener.accept(response);
                    }
                };
        cluster.scheduler()
                .after(
                        TIMEOUT_NANOS,
                        "a timeout",
                        () -> respondOnce.accept(json("{__type:'InternalServerError'}")));
        List<DynamoDb> runningNodes =
                cluster.servingProcesses().stream()
                        .map(process ->
                                nodes.computeIfAbsent(process, DynamoWorkload::startDynamoDb))
                        .toList();
        if (!runningNodes.isEmpty()) {
            runningNodes
                    .get(random.nextInt(runningNodes.size()))
                    .execute(
                            Requests.of(operation, DynamoJson.bytes(request), (_, _) -> true),
                            response ->
                                    cluster.scheduler()
                                            .after(
                                                    1,
                                                    "a response",
                                                    () ->
                                                            respondOnce.accept(
                                                                    DynamoJson.parse(
                                                                            response.body()))));
        }
    }

    static DynamoDb startDynamoDb(SimulatedProcess process) {
        DynamoDb node =
                new DynamoDb(
                        process.node(),
                        process.shardDependencies().stream()
                                .map(shard ->
                                        new DynamoDb.EventLoop(
                                                shard.environment(), shard.mailbox()))
                                .toList(),
                        new Offloading(
                                () -> process.shardDependencies().getFirst().mailbox()::post),
                        false);
        node.start();
        return node;
    }

    private void retryUntilDone(
            String operation, JsonNode request, String doneMessage, Runnable next) {
        send(
                operation,
                request,
                response ->
                        afterRandomDelay(
                                errorName(response).isEmpty()
                                                || response.path("message")
                                                        .asString()
                                                        .contains(doneMessage)
                                        ? next
                                        : () ->
                                                retryUntilDone(
                                                        operation, request, doneMessage, next)));
    }

    private void check(boolean condition, Object violation) {
        if (!condition) {
            violations.add(violation.toString());
        }
    }

    private void runItemClient() {
        int id = random.nextInt(ITEMS);
        long startTime = now();
        ObjectNode key = json("{TableName:'items', Key:{id:{S:'$'}}}", id);
        ObjectNode put =
                json(
                        "{TableName:'items', ReturnValuesOnConditionCheckFailure:'ALL_OLD',"
                                + " Item:{id:{S:'$'}, w:{N:'$'}, g:{S:'g'}, h:{S:'$'}}}",
                        id,
                        ++lastWriteId,
                        random.nextInt(3));
        switch (random.nextInt(9)) {
            case 0 -> write(id, "DeleteItem", key, ModelOperation.Delete.DELETE);
            case 1, 2 -> write(id, "PutItem", put, ModelOperation.Put.PUT);
            case 3 ->
                    write(
                            id,
                            "PutItem",
                            put.put("ConditionExpression", "attribute_not_exists(id)"),
                            ModelOperation.PutIfAbsent.PUT_IF_ABSENT);
            case 4 ->
                    write(
                            id,
                            "PutItem",
                            put.set("Expected", json("{w:{Value:{N:'$'}}}", lastReadWriteIds[id])),
                            new ModelOperation.PutIfUnchanged(lastReadWriteIds[id]));
            case 5 ->
                    read(
                            "GetItem",
                            key,
                            response -> recordRead(id, startTime, response.path("Item")));
            case 6 ->
                    read(
                            "Scan",
                            json("{TableName:'items', IndexName:'by-h'}"),
                            page -> recordPage(startTime, page, true));
            default ->
                    read(
                            "Query",
                            json(
                                    "{TableName:'items', IndexName:'by-g', KeyConditionExpression:'g = :g',"
                                            + " ExpressionAttributeValues:{':g':{S:'g'}}}"),
                            page -> recordPage(startTime, page, false));
        }
    }

    private void write(
            int id, String operation, JsonNode request, ModelOperation intendedOperation) {
        Request pending = new Request(lastWriteId, intendedOperation, 0, now(), null);
        histories.get(id).add(pending);
        send(
                operation,
                request,
                response -> {
                    String error = errorName(response);
                    if (!error.equals("InternalServerError")) {
                        histories.get(id).remove(pending);
                    }
                    if (error.isEmpty() || error.equals("ConditionalCheckFailedException")) {
                        histories
                                .get(id)
                                .add(
                                        new Request(
                                                pending.writeId(),
                                                intendedOperation,
                                                0,
                                                pending.startTime(),
                                                new ObservedResponse(
                                                        now(),
                                                        error.isEmpty(),
                                                        response.at("/Item/w/N").asLong())));
                    } else {
                        check(
                                error.equals("InternalServerError")
                                        || error.equals("ThrottlingException"),
                                response);
                    }
                    afterRandomDelay(this::runItemClient);
                });
    }

    private void read(String operation, JsonNode request, Consumer<JsonNode> onSuccess) {
        send(
                operation,
                request,
                response -> {
                    if (errorName(response).isEmpty()) {
                        onSuccess.accept(response);
                    }
                    afterRandomDelay(this::runItemClient);
                });
    }

    private void recordRead(int id, long startTime, JsonNode item) {
        lastReadWriteIds[id] = item.at("/w/N").asLong();
        histories
                .get(id)
                .add(
                        new Request(
                                0,
                                ModelOperation.Read.READ,
                                0,
                                startTime,
                                new ObservedResponse(now(), false, lastReadWriteIds[id])));
    }

    private void recordPage(long startTime, JsonNode page, boolean isIndexKeyMutable) {
        hasReadNewIndex |= isIndexKeyMutable && cluster.isHealing();
        IntStream.range(0, ITEMS)
                .forEach(id -> {
                    List<JsonNode> found =
                            page.path("Items")
                                    .valueStream()
                                    .filter(item -> item.at("/id/S").asInt() == id)
                                    .toList();
                    found.forEach(item -> recordRead(id, startTime, item));
                    if (!page.has("LastEvaluatedKey")
                            && (!isIndexKeyMutable || isUnchangedSince(id, startTime))) {
                        check(found.size() <= 1, "an item is listed twice in " + page);
                        if (found.isEmpty()) {
                            recordRead(id, startTime, MissingNode.getInstance());
                        }
                    }
                });
    }

    /**
     * Whether no write to the item can have taken effect since the given time. A write with an
     * unknown outcome can take effect until a later write has succeeded.
     */
    private boolean isUnchangedSince(int id, long since) {
        List<Request> changes =
                histories.get(id).stream().filter(write -> write.writeId() != 0).toList();
        long lastSuccessStart =
                changes.stream()
                        .filter(write ->
                                write.response() != null
                                        && write.response().succeeded()
                                        && write.operation() != ModelOperation.Delete.DELETE)
                        .mapToLong(Request::startTime)
                        .max()
                        .orElse(0);
        return changes.stream()
                .allMatch(write ->
                        write.response() == null
                                ? write.startTime() + TIMEOUT_NANOS < lastSuccessStart
                                : write.response().endTime() < since);
    }

    private void runBankClient() {
        if (random.nextBoolean()) {
            int from = random.nextInt(ACCOUNTS);
            int amount = random.nextInt(1, 100);
            String add =
                    "{Update:{TableName:'bank', Key:{id:{S:'$'}}, UpdateExpression:'ADD n"
                            + " :n', ExpressionAttributeValues:{':n':{N:'$'}}}}";
            ObjectNode transfer =
                    json(
                            "{TransactItems:[$, $]}",
                            json(add, from, -amount),
                            json(add, (from + random.nextInt(1, ACCOUNTS)) % ACCOUNTS, amount));
            send(
                    "TransactWriteItems",
                    transfer.put(
                            "ClientRequestToken",
                            random.nextBoolean() ? null : "t" + random.nextLong()),
                    _ -> afterRandomDelay(this::runBankClient));
            return;
        }
        List<ObjectNode> reads =
                IntStream.range(0, ACCOUNTS)
                        .mapToObj(id -> json("{Get:{TableName:'bank', Key:{id:{S:'$'}}}}", id))
                        .toList();
        send(
                "TransactGetItems",
                json("{TransactItems:$}", reads),
                response -> {
                    check(
                            response.findValues("N").stream().mapToLong(JsonNode::asLong).sum()
                                    == 0,
                            "the account balances do not sum to zero: " + response);
                    afterRandomDelay(this::runBankClient);
                });
    }

    private void recreateTable() {
        ObjectNode table = json("{TableName:'scratch'}");
        Runnable delete =
                () ->
                        retryUntilDone(
                                "DeleteTable",
                                table,
                                "not found",
                                () ->
                                        cluster.scheduler()
                                                .after(
                                                        1_500 * Scenario.MILLIS,
                                                        "a new table",
                                                        this::recreateTable));
        send(
                "CreateTable",
                Requests.table("scratch"),
                created -> {
                    if (!errorName(created).isEmpty()) {
                        delete.run();
                        return;
                    }
                    send(
                            "Scan",
                            table,
                            page -> {
                                check(
                                        page.path("Items").isEmpty(),
                                        "a newly created table is not empty: " + page);
                                send(
                                        "PutItem",
                                        json("{TableName:'scratch', Item:{id:{S:'k'}}}"),
                                        _ -> delete.run());
                            });
                });
    }

    /** Lets the cluster heal and the backfill end, and returns the violations. */
    List<String> finish() {
        for (int seconds = 0;
                seconds < 200 && !hasReadNewIndex && !strongKeyWorkload.hasAcceptedLoss();
                seconds++) {
            cluster.scheduler().time().advanceMillis(1_000);
        }
        hasEnded = true;
        violations.addAll(strongKeyWorkload.finish());
        check(
                hasReadNewIndex || strongKeyWorkload.hasAcceptedLoss(),
                "the new index never became readable");
        histories.forEach(history ->
                check(
                        Linearizability.isLinearizable(history),
                        "history is not linearizable: " + history));
        return violations;
    }
}
