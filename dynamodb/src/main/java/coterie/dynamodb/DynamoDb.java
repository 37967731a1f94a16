package coterie.dynamodb;

import coterie.cluster.environment.Environment;
import coterie.dynamodb.operation.Invocation;
import coterie.dynamodb.operation.Operations;
import coterie.dynamodb.request.RequestParser;
import coterie.dynamodb.store.Futures;
import coterie.dynamodb.store.JobRunner;
import coterie.dynamodb.store.Loop;
import coterie.dynamodb.store.Offloading;
import coterie.dynamodb.store.Scope;
import coterie.dynamodb.store.Store;
import coterie.dynamodb.table.NoOpTableOptions;
import coterie.dynamodb.value.DynamoJson;
import coterie.node.Node;
import coterie.storage.Mailbox;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.Consumer;
import tools.jackson.databind.node.ObjectNode;

/**
 * Serves DynamoDB's API on one node. Requests are distributed round-robin over its event loops.
 * Thread-safe.
 */
public final class DynamoDb {
    public static final int MAX_BODY_BYTES = 16 << 20;

    /**
     * All larger bodies are handled by the spare store, because parsing can multiply their size
     * before that memory counts towards the limit.
     */
    private static final int LARGE_BODY_BYTES = 1 << 20;

    private final List<Store> stores;
    private final Store spare;
    private final NoOpTableOptions noOpOptions;
    private final AtomicInteger requestCounter = new AtomicInteger();

    /** The timers and the task queue of one thread. */
    public record EventLoop(Environment environment, Mailbox mailbox) {}

    /**
     * @param loops begin with that of the node's first shard
     */
    public DynamoDb(
            Node node, List<EventLoop> loops, Offloading offloading, boolean acceptsNoOpOptions) {
        this(
                loops.stream()
                        .map(loop ->
                                new Loop(
                                        new LocalNodeServices(node),
                                        loop.environment(),
                                        loop.mailbox(),
                                        offloading))
                        .toList(),
                acceptsNoOpOptions);
    }

    DynamoDb(List<Loop> loops, boolean acceptsNoOpOptions) {
        this.noOpOptions = new NoOpTableOptions(acceptsNoOpOptions);
        this.stores = Store.forLoops(loops);
        this.spare = stores.getLast().newSpare();
    }

    /** The names of the supported operations. */
    public static List<String> operations() {
        return Operations.ALL.stream().map(Operations.Operation::name).toList();
    }

    /**
     * Starts polling for background jobs, which backfill indexes and drop deleted tables. Normally
     * only one node of the cluster runs them.
     */
    public void start() {
        new JobRunner(stores.getFirst()).start();
    }

    /** Runs a request. The listener is called once, on any thread. */
    public void execute(DynamoRequest request, Consumer<DynamoResponse> listener) {
        Store store = storeFor(request);
        Scope scope = new Scope(store.loop());
        scope.post(
                request.body().length,
                () ->
                        Futures.detach(
                                Futures.done()
                                        .thenCompose(_ -> run(request, store, scope))
                                        .thenApply(json ->
                                                new DynamoResponse(
                                                        200, DynamoJson.bytes(json), null))
                                        .exceptionally(failure ->
                                                DynamoResponse.of(Futures.asError(failure)))
                                        .thenAccept(response -> {
                                            scope.releaseMemory();
                                            listener.accept(response);
                                        })));
    }

    /** Avoids a loop that may be occupied by a large request. */
    private Store storeFor(DynamoRequest request) {
        if (request.body().length > LARGE_BODY_BYTES) {
            return spare;
        }
        Store next = stores.get(Math.floorMod(requestCounter.getAndIncrement(), stores.size()));
        return next.loop().isOnWorker() && !spare.loop().isOnWorker() ? spare : next;
    }

    private CompletableFuture<ObjectNode> run(DynamoRequest request, Store store, Scope scope) {
        Operations.Operation operation = Operations.of(request.target());
        scope.reserveMemory(request.body().length);
        RequestParser.Parsed parsed = RequestParser.parse(request.body(), operation.shape());
        scope.reserveMemory(parsed.heapBytes());
        return operation
                .handler()
                .apply(
                        new Invocation(
                                parsed.parameters(),
                                store,
                                scope,
                                noOpOptions,
                                request.host(),
                                request.caller(),
                                request.hasRole(),
                                request.auditLogger(),
                                request.onUse()));
    }
}
