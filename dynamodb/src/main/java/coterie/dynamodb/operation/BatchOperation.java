package coterie.dynamodb.operation;

import static coterie.dynamodb.value.DynamoException.validation;
import static java.util.concurrent.CompletableFuture.failedFuture;

import coterie.cluster.metadata.Grant.Role;
import coterie.dynamodb.expression.Expressions;
import coterie.dynamodb.request.Parameters;
import coterie.dynamodb.store.Futures;
import coterie.dynamodb.store.Mutation;
import coterie.dynamodb.table.Table;
import coterie.dynamodb.value.DynamoException;
import coterie.dynamodb.value.DynamoJson;
import coterie.dynamodb.value.Item;
import coterie.ring.Key;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.function.Consumer;
import java.util.function.IntFunction;
import java.util.function.Predicate;
import java.util.stream.IntStream;
import tools.jackson.databind.JsonNode;
import tools.jackson.databind.node.ObjectNode;

/**
 * {@code BatchGetItem} and {@code BatchWriteItem}. The whole batch is checked before any part runs,
 * and failed reads and throttled writes are returned as unprocessed.
 */
final class BatchOperation {
    private static final int MAX_READS = 100;
    private static final int MAX_WRITES = 25;
    private static final int MAX_RESPONSE_BYTES = 16_000_000;

    /** Items with many tiny values reach this heap limit before {@link #MAX_RESPONSE_BYTES}. */
    private static final long MAX_RESPONSE_HEAP_BYTES = 64 << 20;

    private final Invocation call;
    private final JsonNode requests;
    private final CapacityUsage usage;
    private final ObjectNode response = DynamoJson.object();
    private long responseBytes;
    private long responseHeapBytes;
    private int skippedCount;
    private boolean isResponseFull;

    BatchOperation(Invocation call) {
        this.call = call;
        this.requests = call.request().get("RequestItems");
        this.usage = new CapacityUsage(call.request());
    }

    CompletableFuture<ObjectNode> get() {
        List<ReadAction> actions = new ArrayList<>();
        requests.forEachEntry((tableName, request) -> {
            Expressions.checkParameterCombination(request, Expressions.RequestKind.GET);
            Expressions expressions = Expressions.parse(request, Expressions.RequestKind.GET);
            List<Item> keys = request.get("Keys").valueStream().map(Parameters::item).toList();
            requireDistinct(keys);
            keys.forEach(key -> actions.add(new ReadAction(tableName, key, expressions)));
            response.withObjectProperty("Responses").putArray(tableName);
        });
        if (actions.size() > MAX_READS) {
            throw validation("Too many items requested for the BatchGetItem call");
        }
        response.putObject("UnprocessedKeys");
        return call.authorizeAndLoadTables(Role.READ, actions.stream().map(ReadAction::tableName))
                .thenCompose(tables -> {
                    List<Key> keys =
                            actions.stream()
                                    .map(action ->
                                            call.prepare(action, tables.apply(action.tableName())))
                                    .toList();
                    return run(
                            keys,
                            i ->
                                    readItem(
                                            actions.get(i),
                                            tables.apply(actions.get(i).tableName()),
                                            keys.get(i)),
                            DynamoException.class::isInstance,
                            i -> skipRead(actions.get(i)));
                });
    }

    private CompletableFuture<Void> readItem(ReadAction action, Table table, Key key) {
        if (isResponseFull) {
            skipRead(action);
            return Futures.done();
        }
        return call.store()
                .read(call.scope(), table, key)
                .thenAccept(stored -> addItem(action, stored.item()));
    }

    private void addItem(ReadAction action, Item item) {
        Item projected = action.expressions().project(item);
        if (responseBytes + projected.sizeBytes() > MAX_RESPONSE_BYTES
                || responseHeapBytes > MAX_RESPONSE_HEAP_BYTES) {
            isResponseFull = true;
            skipRead(action);
            return;
        }
        call.scope().reserveMemory(projected.heapBytes());
        responseBytes += projected.sizeBytes();
        responseHeapBytes += projected.heapBytes();
        usage.recordRead(
                action.tableName(),
                null,
                item.sizeBytes(),
                requests.path(action.tableName()).path("ConsistentRead").asBoolean());
        if (!item.isEmpty()) {
            response.withObjectProperty("Responses")
                    .withArrayProperty(action.tableName())
                    .addPOJO(projected);
        }
    }

    private void skipRead(ReadAction action) {
        ObjectNode unprocessed =
                response.withObjectProperty("UnprocessedKeys")
                        .withObjectProperty(action.tableName());
        unprocessed.withArrayProperty("Keys").addPOJO(action.key());
        requests.path(action.tableName()).forEachEntry(unprocessed::putIfAbsent);
    }

    CompletableFuture<ObjectNode> write() {
        List<WriteAction> actions = new ArrayList<>();
        List<JsonNode> writeRequests = new ArrayList<>();
        requests.forEachEntry((tableName, writes) ->
                writes.forEach(write -> {
                    actions.add(parseWrite(tableName, write));
                    writeRequests.add(write);
                }));
        if (actions.size() > MAX_WRITES) {
            throw validation("Too many items requested for the BatchWriteItem call");
        }
        ObjectNode unprocessed = response.putObject("UnprocessedItems");
        return call.authorizeAndLoadTables(Role.WRITE, actions.stream().map(WriteAction::tableName))
                .thenCompose(tables -> {
                    List<Mutation> mutations =
                            actions.stream()
                                    .map(action ->
                                            toMutation(action, tables.apply(action.tableName())))
                                    .toList();
                    return run(
                            mutations.stream().map(Mutation::key).toList(),
                            i -> writeItem(actions.get(i), mutations.get(i)),
                            DynamoException::isThrottling,
                            i ->
                                    unprocessed
                                            .withArrayProperty(actions.get(i).tableName())
                                            .add(writeRequests.get(i)));
                });
    }

    private static WriteAction parseWrite(String tableName, JsonNode write) {
        if (write.size() != 1) {
            throw validation(
                    "Supplied AttributeValue has more than one datatypes set, must contain"
                            + " exactly one of the supported datatypes");
        }
        return WriteAction.parse(
                write.has("PutRequest") ? WriteAction.Kind.PUT : WriteAction.Kind.DELETE,
                tableName,
                write.iterator().next());
    }

    /**
     * Checks the key first, because in a batch an invalid key gives the same error message for a
     * put as for a delete.
     */
    private Mutation toMutation(WriteAction action, Table table) {
        table.keyAttributes().forEach(key -> key.check(action.attributes().get(key.name())));
        return call.prepare(action, table, usage);
    }

    private CompletableFuture<Void> writeItem(WriteAction action, Mutation mutation) {
        return call.store()
                .write(call.scope(), mutation)
                .thenAccept(change ->
                        usage.recordWrite(
                                action.tableName(), mutation.table(), action.attributes(), change));
    }

    private CompletableFuture<ObjectNode> run(
            List<Key> keys,
            IntFunction<CompletableFuture<Void>> runAction,
            Predicate<Throwable> isSkippable,
            Consumer<Integer> markUnprocessed) {
        requireDistinct(keys);
        return Futures.forEach(
                        IntStream.range(0, keys.size()).boxed().toList(),
                        i ->
                                runAction
                                        .apply(i)
                                        .exceptionallyCompose(failure -> {
                                            if (!isSkippable.test(failure)
                                                    || ++skippedCount == keys.size()) {
                                                return failedFuture(failure);
                                            }

                                            markUnprocessed.accept(i);
                                            reportUnprocessed(keys.get(i), failure);
                                            return Futures.done();
                                        }))
                .thenApply(_ -> usage.addTo(response));
    }

    private void reportUnprocessed(Key key, Throwable failure) {
        call.onUse().onUnprocessed(key, Futures.asError(failure).type());
    }

    private static void requireDistinct(List<?> keys) {
        if (new HashSet<>(keys).size() < keys.size()) {
            throw validation("Provided list of item keys contains duplicates");
        }
    }
}
