package coterie.cli.endtoend.features;

import static coterie.cli.testkit.PartitionableCluster.await;
import static org.assertj.core.api.Assertions.assertThat;

import coterie.cli.api.AdminDocuments;
import coterie.cli.testkit.EmbeddedCluster;
import coterie.config.SettingSources;
import coterie.console.Usage;
import coterie.console.UsageReport.Kind;
import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse;
import java.nio.file.Path;
import java.time.Duration;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.concurrent.Callable;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.IntFunction;
import java.util.function.IntPredicate;
import java.util.function.Predicate;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** What an operator looks for must stand out among very many requests, keys and buckets. */
@Tag("long")
@Tag("load")
class UsageUnderLoadTest {
    private static final int NODES = 3;

    /** An event loop sheds only if it has more requests than it starts in one iteration. */
    private static final int CLIENTS = 900;

    private static final int MANY = 100_000;

    /** Four of every five requests are for a new key, which makes a million keys. */
    private static final int REQUESTS_FOR_A_MILLION_KEYS = 1_250_000;

    /** With a full window of samples, an error of 25% is six standard deviations. */
    private static final Duration SAMPLED_WINDOW = Duration.ofSeconds(60);

    @TempDir private Path directory;
    @AutoClose private EmbeddedCluster cluster;

    @AutoClose
    private final HttpClient http =
            HttpClient.newBuilder().version(HttpClient.Version.HTTP_1_1).build();

    private final Map<Integer, Long> statusCounts = new ConcurrentHashMap<>();

    @BeforeEach
    void start() throws Exception {
        cluster = new EmbeddedCluster(directory, NODES, new SettingSources());
        cluster.awaitSafe();
    }

    @Test
    void oneWriteWithALowerWStandsOut() throws Exception {
        sendWhile(
                i -> i <= MANY,
                i -> {
                    HttpRequest.Builder write =
                            request(i, "/v1/kv/carts/" + i)
                                    .PUT(HttpRequest.BodyPublishers.ofString("x"));
                    return i == MANY / 2 ? write.header("Coterie-W", "1") : write;
                });

        assertThat(statusCounts).containsOnlyKeys(204);
        awaitTotal(MANY + 1);
        assertThat(top("--buckets"))
                .containsPattern("carts +anonymous +write +2 of 3, strict .* 100000\\n")
                .containsPattern("carts +anonymous +write +1 of 3, strict\\* .* 1\\n");
    }

    @Test
    void inventedBucketsLeaveTheBusyRowsIntact() throws Exception {
        sendWhile(
                i -> i < 2 * MANY,
                i -> request(i, "/v1/kv/" + (i % 2 == 0 ? "busy" + i % 20 : "new" + i) + "/k"));

        assertThat(statusCounts).containsOnlyKeys(404);
        List<Usage.Row> rows = awaitTotal(2 * MANY).rows();

        assertThat(rows).hasSizeLessThanOrEqualTo(NODES * 500 + 1);
        assertThat(rows)
                .filteredOn(row -> String.valueOf(row.bucket()).startsWith("busy"))
                .hasSize(10)
                .allMatch(row -> row.requests() == MANY / 10);
    }

    @Test
    void keysWithFivePercentStandOutAmongAMillion() throws Exception {
        createTable();
        long startNanos = System.nanoTime();

        sendWhile(
                i ->
                        i < REQUESTS_FOR_A_MILLION_KEYS
                                || System.nanoTime() - startNanos < SAMPLED_WINDOW.toNanos(),
                i ->
                        switch (i % 20) {
                            case 0 -> request(i, "/v1/kv/carts/guest");
                            case 1 -> request(i, "/v1/kv/mail@/ada/" + i);
                            case 2 -> request(i, "/v1/strong/bank/fees");
                            case 3 -> dynamo(i, "GetItem", "'Key':{'id':{'S':'big'}}");
                            default -> request(i, "/v1/kv/carts/" + i);
                        });

        assertThat(statusCounts.keySet()).contains(200).isSubsetOf(200, 404, 429);
        assertThat(statusCounts.get(404)).isGreaterThanOrEqualTo(1_000_000);
        assertThat(usage().keys())
                .allSatisfy(key -> assertThat(key.sharePercent()).isBetween(3.75, 6.25))
                .map(key -> key.bucket() + " " + key.key())
                .containsExactlyInAnyOrder("carts guest", "mail@ ada/", "bank fees", "orders big");
    }

    @Test
    void hotKeyStaysFirstWhileItsRequestsAreShed() throws Exception {
        // A request is shed once it has queued for an eighth of its timeout.
        int sent =
                sendWhile(
                        i -> i < 10 * MANY && statusCounts.getOrDefault(429, 0L) < 2_000,
                        i ->
                                i % 5 == 0
                                        ? request(i, "/v1/kv/carts/guest")
                                                .setHeader("Coterie-Timeout-Ms", "1")
                                        : request(i, "/v1/kv/carts/" + i));

        Usage usage = awaitTotal(sent);

        assertThat(statusCounts.get(429)).isGreaterThanOrEqualTo(2_000);
        assertThat(usage.keys()).map(Usage.HotKey::key).containsExactly("guest");
        assertThat(usage.rows()).map(Usage.Row::kind).containsOnly(Kind.READ);
        assertThat(
                        usage.rows().stream()
                                .flatMap(row -> row.counts().stream())
                                .mapToLong(Usage.Count::failures)
                                .sum())
                .isEqualTo(sent - statusCounts.get(404));
    }

    private void createTable() {
        String definition =
                "'BillingMode':'PAY_PER_REQUEST',"
                        + "'KeySchema':[{'AttributeName':'id','KeyType':'HASH'}],"
                        + "'AttributeDefinitions':[{'AttributeName':'id','AttributeType':'S'}]";
        awaitBody(dynamo(0, "CreateTable", definition), body -> body.contains("orders"));
        for (int node = 0; node < NODES; node++) {
            awaitBody(dynamo(node, "DescribeTable", ""), body -> body.contains("ACTIVE"));
        }
    }

    private void awaitBody(HttpRequest.Builder request, Predicate<String> isExpected) {
        await("the table exists", () -> isExpected.test(send(request).body()));
    }

    private HttpRequest.Builder dynamo(int number, String operation, String fields) {
        String body = "{'TableName':'orders'" + (fields.isEmpty() ? "" : ",") + fields + "}";
        return request(number, "/")
                .header("X-Amz-Target", "DynamoDB_20120810." + operation)
                .POST(HttpRequest.BodyPublishers.ofString(body.replace('\'', '"')));
    }

    /** The nodes take turns. */
    private HttpRequest.Builder request(int number, String target) {
        return HttpRequest.newBuilder(URI.create(cluster.url(number % NODES) + target));
    }

    private HttpResponse<String> send(HttpRequest.Builder request) {
        return http.sendAsync(request.build(), HttpResponse.BodyHandlers.ofString()).join();
    }

    /** The DynamoDB API sheds a request with 400, which is also the status of an invalid one. */
    private static int statusOf(HttpResponse<String> response) {
        return response.body().contains("ThrottlingException") ? 429 : response.statusCode();
    }

    /** Sends the requests 0, 1, 2 and so on from many clients, and returns their number. */
    private int sendWhile(IntPredicate continues, IntFunction<HttpRequest.Builder> requests)
            throws Exception {
        AtomicInteger next = new AtomicInteger();
        Callable<Integer> client =
                () -> {
                    int count = 0;
                    int i = next.getAndIncrement();
                    while (continues.test(i)) {
                        statusCounts.merge(statusOf(send(requests.apply(i))), 1L, Long::sum);
                        count++;
                        i = next.getAndIncrement();
                    }
                    return count;
                };
        try (ExecutorService clients = Executors.newVirtualThreadPerTaskExecutor()) {
            int sent = 0;
            for (Future<Integer> count : clients.invokeAll(Collections.nCopies(CLIENTS, client))) {
                sent += count.get();
            }
            return sent;
        }
    }

    private Usage usage() {
        return AdminDocuments.read(
                cluster.api(0).get("/v1/cluster/usage").requireSuccess().body(), Usage.class);
    }

    private Usage awaitTotal(int requests) {
        await(
                "all requests are reported",
                () -> usage().rows().stream().mapToLong(Usage.Row::requests).sum() == requests);
        return usage();
    }

    private String top(String view) {
        return cluster.run(0, "top", view, "--count=1", "--interval=100ms").assertSuccess();
    }
}
