package coterie.simulator.cluster;

import static coterie.dynamodb.Requests.error;
import static coterie.dynamodb.Requests.json;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.node.MissingNode;
import com.fasterxml.jackson.databind.node.ObjectNode;
import coterie.dynamodb.DynamoDb;
import coterie.dynamodb.Requests;
import coterie.dynamodb.value.DynamoJson;
import coterie.replication.strong.register.Linearizability;
import coterie.replication.strong.register.Linearizability.Ended;
import coterie.replication.strong.register.Linearizability.Request;
import coterie.replication.strong.register.Linearizability.Wanted;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.SplittableRandom;
import java.util.function.Consumer;
import java.util.stream.IntStream;
import java.util.stream.Stream;

/**
 * Clients of the DynamoDB API on simulated nodes: writers and readers of indexed items, a bank, and
 * a table that is deleted and created again.
 *
 * <p>A page of an index counts as a read of every item. The key of the index {@code by-g} never
 * changes. That of {@code by-h} does, and this index is added during the run.
 */
final class DynamoPlot {
    private static final int ITEMS = 4;
    private static final int ACCOUNTS = 4;
    private static final long TIMEOUT_NANOS = 6_000 * Scenario.MILLIS;

    private final SimulatedCluster cluster;
    private final StrongPlot strong;
    private final SplittableRandom random;
    private final Map<SimulatedProcess, DynamoDb> nodes = new HashMap<>();
    private final List<List<Request>> histories =
            Stream.<List<Request>>generate(ArrayList::new).limit(ITEMS).toList();
    private final long[] lastSeen = new long[ITEMS];
    private final List<String> violations = new ArrayList<>();
    private final Map<String, Integer> successes;
    private long writes;
    private boolean hasReadNewIndex;
    private boolean hasEnded;

    DynamoPlot(SimulatedCluster cluster, Map<String, Integer> successes) {
        this.cluster = cluster;
        this.successes = successes;
        this.strong = new StrongPlot(cluster);
        this.random = new SplittableRandom(~cluster.scenario().seed());
    }

    void start() {
        strong.start();
        insist(
                "CreateTable",
                Requests.table("items", "g"),
                "already exists",
                () -> {
                    IntStream.range(0, 4).forEach(_ -> useItems());
                    cluster.schedule()
                            .after(
                                    TIMEOUT_NANOS,
                                    "a new index",
                                    () ->
                                            insist(
                                                    "UpdateTable",
                                                    Requests.addIndex("items", "h"),
                                                    "already exists",
                                                    () -> {}));
                });
        insist(
                "CreateTable",
                Requests.table("bank"),
                "already exists",
                () -> IntStream.range(0, 2).forEach(_ -> useBank()));
        recreate();
    }

    private long now() {
        return cluster.schedule().now();
    }

    private void later(Runnable next) {
        cluster.schedule().after(random.nextLong(400 * Scenario.MILLIS), "a DynamoDB client", next);
    }

    /** Reports the response, or an unknown outcome if none arrives. */
    private void send(String operation, JsonNode request, Consumer<JsonNode> listener) {
        boolean[] isOver = {false};
        Consumer<JsonNode> once =
                response -> {
                    if (!isOver[0] && !hasEnded && !strong.hasAcceptedLoss()) {
                        isOver[0] = true;
                        check(!response.toString().contains("Internal error"), response);
                        successes.merge(
                                request.path("IndexName").asText(operation),
                                error(response).isEmpty() ? 1 : 0,
                                Integer::sum);
                        listener.accept(response);
                    }
                };
        cluster.schedule()
                .after(
                        TIMEOUT_NANOS,
                        "a timeout",
                        () -> once.accept(json("{__type:'InternalServerError'}")));
        List<DynamoDb> up =
                cluster.servers().stream()
                        .map(process -> nodes.computeIfAbsent(process, DynamoPlot::serve))
                        .toList();
        if (!up.isEmpty()) {
            up.get(random.nextInt(up.size()))
                    .execute(
                            Requests.of(operation, DynamoJson.bytes(request), (_, _) -> true),
                            response ->
                                    cluster.schedule()
                                            .after(
                                                    1,
                                                    "a response",
                                                    () ->
                                                            once.accept(
                                                                    DynamoJson.parse(
                                                                            response.body()))));
        }
    }

    private static DynamoDb serve(SimulatedProcess process) {
        DynamoDb node = new DynamoDb(process.node(), process.shardParts(), false);
        node.start();
        return node;
    }

    private void insist(String operation, JsonNode request, String doneMessage, Runnable next) {
        send(
                operation,
                request,
                response ->
                        later(
                                error(response).isEmpty()
                                                || response.path("message")
                                                        .asText()
                                                        .contains(doneMessage)
                                        ? next
                                        : () -> insist(operation, request, doneMessage, next)));
    }

    private void check(boolean holds, Object violation) {
        if (!holds) {
            violations.add(violation.toString());
        }
    }

    private void useItems() {
        int id = random.nextInt(ITEMS);
        long began = now();
        ObjectNode key = json("{TableName:'items', Key:{id:{S:'$'}}}", id);
        ObjectNode put =
                json(
                        "{TableName:'items', ReturnValuesOnConditionCheckFailure:'ALL_OLD',"
                                + " Item:{id:{S:'$'}, w:{N:'$'}, g:{S:'g'}, h:{S:'$'}}}",
                        id,
                        ++writes,
                        random.nextInt(3));
        switch (random.nextInt(9)) {
            case 0 -> write(id, "DeleteItem", key, Wanted.Delete.DELETE);
            case 1, 2 -> write(id, "PutItem", put, Wanted.Put.PUT);
            case 3 ->
                    write(
                            id,
                            "PutItem",
                            put.put("ConditionExpression", "attribute_not_exists(id)"),
                            Wanted.PutIfAbsent.PUT_IF_ABSENT);
            case 4 ->
                    write(
                            id,
                            "PutItem",
                            put.set("Expected", json("{w:{Value:{N:'$'}}}", lastSeen[id])),
                            new Wanted.PutIfUnchanged(lastSeen[id]));
            case 5 -> read("GetItem", key, response -> saw(id, began, response.path("Item")));
            case 6 ->
                    read(
                            "Scan",
                            json("{TableName:'items', IndexName:'by-h'}"),
                            page -> sawPage(began, page, true));
            default ->
                    read(
                            "Query",
                            json(
                                    "{TableName:'items', IndexName:'by-g', KeyConditionExpression:'g = :g',"
                                            + " ExpressionAttributeValues:{':g':{S:'g'}}}"),
                            page -> sawPage(began, page, false));
        }
    }

    private void write(int id, String operation, JsonNode request, Wanted wanted) {
        Request open = new Request(writes, wanted, 0, now(), null);
        histories.get(id).add(open);
        send(
                operation,
                request,
                response -> {
                    String error = error(response);
                    if (!error.equals("InternalServerError")) {
                        histories.get(id).remove(open);
                    }
                    if (error.isEmpty() || error.equals("ConditionalCheckFailedException")) {
                        histories
                                .get(id)
                                .add(
                                        new Request(
                                                open.write(),
                                                wanted,
                                                0,
                                                open.began(),
                                                new Ended(
                                                        now(),
                                                        error.isEmpty(),
                                                        response.at("/Item/w/N").asLong())));
                    } else {
                        check(
                                error.equals("InternalServerError")
                                        || error.equals("ThrottlingException"),
                                response);
                    }
                    later(this::useItems);
                });
    }

    private void read(String operation, JsonNode request, Consumer<JsonNode> onSuccess) {
        send(
                operation,
                request,
                response -> {
                    if (error(response).isEmpty()) {
                        onSuccess.accept(response);
                    }
                    later(this::useItems);
                });
    }

    private void saw(int id, long began, JsonNode item) {
        lastSeen[id] = item.at("/w/N").asLong();
        histories
                .get(id)
                .add(
                        new Request(
                                0,
                                Wanted.Read.READ,
                                0,
                                began,
                                new Ended(now(), false, lastSeen[id])));
    }

    private void sawPage(long began, JsonNode page, boolean keysChange) {
        hasReadNewIndex |= keysChange && cluster.isHealing();
        IntStream.range(0, ITEMS)
                .forEach(id -> {
                    List<JsonNode> found =
                            page.path("Items")
                                    .valueStream()
                                    .filter(item -> item.at("/id/S").asInt() == id)
                                    .toList();
                    found.forEach(item -> saw(id, began, item));
                    if (!page.has("LastEvaluatedKey")
                            && (!keysChange || isUnchangedSince(id, began))) {
                        check(found.size() <= 1, "an item is listed twice in " + page);
                        if (found.isEmpty()) {
                            saw(id, began, MissingNode.getInstance());
                        }
                    }
                });
    }

    /** A write of unknown outcome may take effect until a later one has succeeded. */
    private boolean isUnchangedSince(int id, long since) {
        List<Request> changes = histories.get(id).stream().filter(one -> one.write() != 0).toList();
        long settled =
                changes.stream()
                        .filter(one ->
                                one.ended() != null
                                        && one.ended().succeeded()
                                        && one.wanted() != Wanted.Delete.DELETE)
                        .mapToLong(Request::began)
                        .max()
                        .orElse(0);
        return changes.stream()
                .allMatch(one ->
                        one.ended() == null
                                ? one.began() + TIMEOUT_NANOS < settled
                                : one.ended().at() < since);
    }

    private void useBank() {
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
                    _ -> later(this::useBank));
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
                            "the bank's sum has changed: " + response);
                    later(this::useBank);
                });
    }

    private void recreate() {
        ObjectNode table = json("{TableName:'scratch'}");
        Runnable delete =
                () ->
                        insist(
                                "DeleteTable",
                                table,
                                "not found",
                                () ->
                                        cluster.schedule()
                                                .after(
                                                        1_500 * Scenario.MILLIS,
                                                        "a new table",
                                                        this::recreate));
        send(
                "CreateTable",
                Requests.table("scratch"),
                created -> {
                    if (!error(created).isEmpty()) {
                        delete.run();
                        return;
                    }
                    send(
                            "Scan",
                            table,
                            page -> {
                                check(page.path("Items").isEmpty(), "a new table has " + page);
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
                seconds < 200 && !hasReadNewIndex && !strong.hasAcceptedLoss();
                seconds++) {
            cluster.schedule().time().pass(1_000);
        }
        hasEnded = true;
        violations.addAll(strong.finish());
        check(hasReadNewIndex || strong.hasAcceptedLoss(), "the new index never became readable");
        histories.forEach(
                history -> check(Linearizability.holds(history), "no order explains " + history));
        return violations;
    }
}
