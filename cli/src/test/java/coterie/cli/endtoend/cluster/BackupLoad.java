package coterie.cli.endtoend.cluster;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import coterie.cli.api.ApiClient;
import coterie.cli.api.DynamoClient;
import coterie.cli.api.ProblemException;
import coterie.cli.api.ResponseJson;
import coterie.cli.api.UnreachableException;
import coterie.cli.testkit.CliResult;
import coterie.cli.testkit.PartitionableCluster;
import coterie.cli.testkit.TestTables;
import java.util.ArrayList;
import java.util.EnumMap;
import java.util.List;
import java.util.Map;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;
import java.util.function.IntConsumer;
import java.util.stream.IntStream;
import tools.jackson.databind.JsonNode;
import tools.jackson.databind.node.ObjectNode;

/**
 * Clients that each make numbered writes, one after the other. A consistent snapshot therefore has
 * the writes of each client up to some number, and no later one.
 */
final class BackupLoad implements AutoCloseable {

    private static final String TABLE = "orders";
    private static final int ITEMS = 8;
    private static final String EXPIRY = "2999-01-31T12:00:00Z";

    /** What a client writes. */
    enum Kind {
        /** New expiring keys with one replica, so that some exist only as a hint. */
        HINTED,
        /** Increments of a counter, together with additions to a set. */
        MAP,
        /** Items whose index key changes with each write. */
        INDEXED
    }

    private final ApiClient api;
    private final Map<Kind, Integer> acknowledged = new ConcurrentHashMap<>();
    private final ExecutorService threads = Executors.newCachedThreadPool();
    private final List<Future<?>> clients = new ArrayList<>();
    private volatile boolean isRunning = true;

    BackupLoad(ApiClient api) {
        this.api = api;
        send(
                "PUT",
                "/v1/buckets/hinted?forget=earlier-n",
                Map.of(),
                "{'n':1,'quorum':'sloppy','conflict':'last-write-wins'}");
        TestTables.create(api, TABLE, 0);
        start(Kind.HINTED, this::putKey);
        start(Kind.MAP, this::updateMap);
        start(Kind.INDEXED, this::putItem);
    }

    private void start(Kind kind, IntConsumer write) {
        acknowledged.put(kind, 0);
        clients.add(
                threads.submit(() -> {
                    while (isRunning) {
                        try {
                            write.accept(acknowledged.get(kind) + 1);
                            acknowledged.merge(kind, 1, Integer::sum);
                        } catch (ProblemException e) {
                            assertThat(e.isNonRetryable()).as(e.getMessage()).isFalse();
                        } catch (UnreachableException _) {
                            // Every write can be repeated.
                        }
                    }
                }));
    }

    private void send(String method, String target, Map<String, String> headers, String json) {
        api.withHeader(ApiClient.TIMEOUT_HEADER, "1500")
                .request(method, target, headers, json.replace('\'', '"').getBytes(UTF_8))
                .requireSuccess();
    }

    private void putKey(int number) {
        send("PUT", "/v1/kv/hinted/" + number, Map.of("Coterie-Expires", EXPIRY), "v");
    }

    private void updateMap(int number) {
        send(
                "POST",
                "/v1/kv/maps/m",
                Map.of("Coterie-Request-Id", "r" + number),
                "{'increment':{'count':1},'add':{'hundreds':['%s']}}".formatted(number / 100));
    }

    private void putItem(int number) {
        new DynamoClient(api)
                .call(
                        "PutItem",
                        "{'TableName':'%s','Item':{'p':{'N':'%s'},'g':{'S':'%s'}}}"
                                .formatted(TABLE, number % ITEMS, number)
                                .replace('\'', '"'));
    }

    Map<Kind, Integer> acknowledged() {
        return new EnumMap<>(acknowledged);
    }

    /** Waits until every client has made this many more writes. */
    void awaitWrites(int count) {
        Map<Kind, Integer> before = acknowledged();
        PartitionableCluster.await(
                "writes make progress",
                () -> {
                    assertThat(clients).noneMatch(Future::isDone);
                    return before.entrySet().stream()
                            .allMatch(old ->
                                    acknowledged.get(old.getKey()) >= old.getValue() + count);
                });
    }

    /**
     * Checks a restored cluster.
     *
     * @param before the writes that were acknowledged before the backup began
     * @param after the writes that were acknowledged when it had ended
     */
    static void verify(String url, Map<Kind, Integer> before, Map<Kind, Integer> after) {
        ApiClient restored = new ApiClient(url);
        Map<Kind, Integer> lastWrites =
                Map.of(
                        Kind.HINTED, lastKey(url),
                        Kind.MAP, lastMapUpdate(restored),
                        Kind.INDEXED, lastItem(restored));
        lastWrites.forEach((kind, last) ->
                assertThat(last).as("%s", kind).isBetween(before.get(kind), after.get(kind) + 1));
    }

    private static int lastKey(String url) {
        List<JsonNode> keys =
                CliResult.run("export", "hinted", "--url", url)
                        .assertSuccess()
                        .lines()
                        .map(line -> ResponseJson.parse(line.getBytes(UTF_8)))
                        .toList();
        assertThat(keys.stream().map(key -> key.path("key").asInt()).sorted())
                .isEqualTo(IntStream.rangeClosed(1, keys.size()).boxed().toList());
        assertThat(keys.stream().map(key -> key.at("/siblings/0/expiresAt").asString()))
                .allMatch(time -> time.startsWith(EXPIRY.replace("Z", "")));
        return keys.size();
    }

    private static int lastMapUpdate(ApiClient restored) {
        JsonNode map = restored.getJson("/v1/kv/maps/m");
        int count = map.at("/counters/count").asInt();
        assertThat(map.at("/sets/hundreds")).hasSize(count / 100 + 1);
        return count;
    }

    private static int lastItem(ApiClient restored) {
        SortedMap<Integer, JsonNode> items = scan(restored, DynamoClient.object());
        assertThat(scan(restored, DynamoClient.object().put("IndexName", "by-g"))).isEqualTo(items);
        int last = items.lastKey();
        assertThat(items.keySet())
                .containsExactlyElementsOf(
                        IntStream.rangeClosed(last - ITEMS + 1, last).boxed().toList());
        return last;
    }

    /** Returns the items by the number of their write. */
    private static SortedMap<Integer, JsonNode> scan(ApiClient restored, ObjectNode request) {
        SortedMap<Integer, JsonNode> items = new TreeMap<>();
        new DynamoClient(restored)
                .call("Scan", request.put("TableName", TABLE))
                .path("Items")
                .forEach(item -> items.put(item.at("/g/S").asInt(), item));
        return items;
    }

    @Override
    public void close() {
        isRunning = false;
        threads.close();
    }
}
