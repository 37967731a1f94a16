package coterie.dynamodb;

import static org.assertj.core.api.Assertions.assertThat;

import coterie.cluster.api.StrongKeys;
import coterie.cluster.environment.BackgroundBudget;
import coterie.cluster.metadata.Grant.Role;
import coterie.cluster.testkit.FakeEnvironment;
import coterie.dynamodb.operation.TableUse;
import coterie.dynamodb.store.Loop;
import coterie.dynamodb.store.NodeServices;
import coterie.dynamodb.store.Offloading;
import coterie.dynamodb.value.DynamoJson;
import coterie.dynamodb.value.ErrorType;
import coterie.ring.Key;
import coterie.ring.Partitioner;
import coterie.storage.memory.Quota;
import coterie.storage.testkit.VirtualTime;
import java.util.ArrayList;
import java.util.List;
import java.util.SplittableRandom;
import java.util.concurrent.Executor;
import java.util.function.BiPredicate;
import java.util.function.BooleanSupplier;
import java.util.function.Consumer;
import java.util.function.Supplier;
import java.util.stream.Stream;
import tools.jackson.databind.JsonNode;
import tools.jackson.databind.node.ObjectNode;

/**
 * Three nodes, each with two event loops, that share {@link ScriptedStrongKeys}. Node 0 has the
 * lowest latency to the keys, and nodes 0 and 1 both run the background jobs. Only node 2 has
 * {@code dynamodb.echo-options}.
 */
final class FakeDynamoCluster {
    private final Quota itemMemory = new Quota("bytes", 64 << 20);

    final VirtualTime time = new VirtualTime();
    final ScriptedStrongKeys keys = new ScriptedStrongKeys(time);
    BiPredicate<Role, String> isAllowed = (_, _) -> true;
    boolean isServing = true;
    Consumer<Runnable> auditRecordWriter = Runnable::run;

    /** The errors of the items that batches have reported as unprocessed. */
    final List<ErrorType> unprocessed = new ArrayList<>();

    private final TableUse.Listener onUse =
            new TableUse.Listener() {
                @Override
                public void accept(TableUse use) {}

                @Override
                public void onUnprocessed(Key key, ErrorType error) {
                    unprocessed.add(error);
                }
            };
    BiPredicate<Object, Runnable> holdsWorkerTask = (_, _) -> false;
    int jobRunnerCount = 2;
    long lossEpoch;
    boolean retainsExpiredItems = true;

    /** How far each node's cluster time is ahead. */
    final long[] clockErrorsMillis = new long[3];

    private final List<DynamoDb> nodes = new ArrayList<>();
    private final List<FakeEnvironment> environments = new ArrayList<>();

    FakeDynamoCluster() {
        for (int node = 0; node < 3; node++) {
            FakeEnvironment environment =
                    new FakeEnvironment(time, new SplittableRandom(node), (_, _) -> {});
            NodeServices cluster =
                    new Member(
                            this,
                            node,
                            keys.new NodeView(node == 0 ? 1 : 3),
                            new BackgroundBudget(environment, 16 << 10, 1));
            environments.add(environment);
            Offloading offloading = new Offloading(() -> newWorker(environment));
            nodes.add(
                    new DynamoDb(
                            Stream.generate(() ->
                                            new Loop(cluster, environment, environment, offloading))
                                    .limit(2)
                                    .toList(),
                            node == 2));
            nodes.getLast().start();
        }
    }

    private Executor newWorker(FakeEnvironment environment) {
        Object worker = new Object();
        return task -> {
            if (!holdsWorkerTask.test(worker, task)) {
                environment.post(task);
            }
        };
    }

    private record Member(
            FakeDynamoCluster cluster,
            int node,
            StrongKeys strongKeys,
            BackgroundBudget backgroundBudget)
            implements NodeServices {
        @Override
        public Partitioner partitioner() {
            return ScriptedStrongKeys.PARTITIONER;
        }

        @Override
        public boolean isServing() {
            return cluster.isServing;
        }

        @Override
        public long lossEpoch() {
            return cluster.lossEpoch;
        }

        @Override
        public long clusterMillis() {
            return cluster.time.wallMillis();
        }

        @Override
        public long expiryMillis() {
            return clusterMillis() + cluster.clockErrorsMillis[node];
        }

        @Override
        public boolean retainsExpiredItems() {
            return cluster.retainsExpiredItems;
        }

        @Override
        public boolean isFirstReachablePrimary(Key key) {
            return node < cluster.jobRunnerCount;
        }

        @Override
        public Quota itemMemory() {
            return cluster.itemMemory;
        }
    }

    void crash(int node) {
        environments.get(node).crash();
    }

    void send(int node, String operation, byte[] body, Consumer<ObjectNode> listener) {
        nodes.get(node)
                .execute(
                        Requests.of(operation, body, isAllowed, auditRecordWriter, onUse),
                        response ->
                                time.schedule(
                                        0,
                                        () -> listener.accept(DynamoJson.parse(response.body()))));
    }

    /** Sends a request. The returned supplier advances time until the response arrives. */
    Supplier<ObjectNode> sendAsync(int node, String operation, byte[] body) {
        List<ObjectNode> responses = new ArrayList<>();
        send(node, operation, body, responses::add);
        return () -> {
            await(() -> !responses.isEmpty());
            return responses.getFirst();
        };
    }

    Supplier<ObjectNode> sendAsync(int node, String operation, JsonNode request) {
        return sendAsync(node, operation, DynamoJson.bytes(request));
    }

    void await(BooleanSupplier condition) {
        long end = time.nanos() + 60_000 * VirtualTime.MILLI;
        while (!condition.getAsBoolean()) {
            if (!time.step(end)) {
                throw new AssertionError("condition not met within one minute of virtual time");
            }
        }
    }

    ObjectNode call(String operation, JsonNode request) {
        return sendAsync(0, operation, request).get();
    }

    ObjectNode callSuccessfully(String operation, JsonNode request) {
        return callSuccessfully(0, operation, request);
    }

    ObjectNode callSuccessfully(int node, String operation, JsonNode request) {
        ObjectNode response = sendAsync(node, operation, request).get();
        assertThat(Requests.errorName(response)).as(response.path("message").asString()).isEmpty();
        return response;
    }

    /** The items of all pages. */
    List<JsonNode> readAllPages(String operation, ObjectNode firstRequest) {
        List<JsonNode> items = new ArrayList<>();
        ObjectNode request = firstRequest.deepCopy();
        for (int pages = 0; pages < 1_000; pages++) {
            ObjectNode page = callSuccessfully(operation, request);
            page.path("Items").forEach(items::add);
            if (!page.has("LastEvaluatedKey")) {
                return items;
            }
            request.set("ExclusiveStartKey", page.get("LastEvaluatedKey"));
        }
        throw new AssertionError("pagination did not end within 1,000 pages");
    }
}
