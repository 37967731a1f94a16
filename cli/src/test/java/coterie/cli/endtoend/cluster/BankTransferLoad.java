package coterie.cli.endtoend.cluster;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import coterie.cli.api.ApiClient;
import coterie.cli.api.ResponseJson;
import coterie.cli.api.UnreachableException;
import coterie.cli.testkit.LoadGate;
import coterie.cli.testkit.PartitionableCluster;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.SplittableRandom;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.atomic.AtomicIntegerArray;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import tools.jackson.databind.JsonNode;

/**
 * Concurrent clients that transfer money between strong keys through random nodes, and track the
 * expected balances.
 */
final class BankTransferLoad implements AutoCloseable {

    private static final int ACCOUNTS = 6;
    private static final int CLIENTS = 3;

    private final List<ApiClient> nodes;
    private final AtomicIntegerArray expectedBalances = new AtomicIntegerArray(ACCOUNTS);
    private final AtomicInteger transfers = new AtomicInteger();
    private final AtomicInteger retries = new AtomicInteger();
    private final ExecutorService threads = Executors.newFixedThreadPool(CLIENTS);
    private final List<Future<?>> clients = new ArrayList<>();
    private final LoadGate gate;
    private volatile boolean isRunning = true;

    BankTransferLoad(List<ApiClient> nodes) {
        this(nodes, new LoadGate());
    }

    BankTransferLoad(List<ApiClient> nodes, LoadGate gate) {
        this.gate = gate;
        this.nodes = nodes;
        for (int client = 0; client < CLIENTS; client++) {
            SplittableRandom random = new SplittableRandom(client);
            clients.add(threads.submit(() -> runTransfers(random)));
        }
    }

    private void runTransfers(SplittableRandom random) {
        while (isRunning) {
            gate.awaitOpen();
            JsonNode accounts = snapshot(random);
            int from = random.nextInt(ACCOUNTS);
            int to = (from + random.nextInt(1, ACCOUNTS)) % ACCOUNTS;
            int amount = random.nextInt(1, 1_000);
            String entries =
                    entry(accounts.get(from), -amount) + "," + entry(accounts.get(to), amount);
            int status =
                    sendUntilDecided(
                                    random,
                                    "PUT",
                                    "/v1/transactions/t" + random.nextLong(),
                                    entries)
                            .status();
            assertThat(status).isIn(200, 412);
            if (status == 200) {
                expectedBalances.addAndGet(from, -amount);
                expectedBalances.addAndGet(to, amount);
                transfers.incrementAndGet();
            }
        }
    }

    private static String entry(JsonNode account, int amount) {
        String condition =
                account.has("version")
                        ? "'ifVersion':" + account.get("version")
                        : "'ifAbsent':true";
        return "{'bucket':'bank','key':%s,%s,'json':%s}"
                .formatted(account.get("key"), condition, account.path("json").asInt() + amount);
    }

    private JsonNode snapshot(SplittableRandom random) {
        String entries =
                IntStream.range(0, ACCOUNTS)
                        .mapToObj(i -> "{'bucket':'bank','key':'a" + i + "'}")
                        .collect(Collectors.joining(","));
        JsonNode accounts =
                ResponseJson.parse(
                                sendUntilDecided(random, "POST", "/v1/snapshot", entries)
                                        .requireSuccess()
                                        .body())
                        .path("keys");
        assertThat(accounts.findValues("json").stream().mapToInt(JsonNode::asInt).sum())
                .as("the sum of %s", accounts)
                .isZero();
        return accounts;
    }

    /** Retries the request at random nodes until one returns a definite outcome. */
    private ApiClient.ApiResponse sendUntilDecided(
            SplittableRandom random, String method, String target, String entries) {
        byte[] body = ("{'keys':[" + entries + "]}").replace('\'', '"').getBytes(UTF_8);
        List<ApiClient.ApiResponse> responses = new ArrayList<>();
        PartitionableCluster.await(
                target + " has an outcome",
                () -> {
                    try {
                        responses.add(
                                nodes.get(random.nextInt(nodes.size()))
                                        .request(
                                                method,
                                                target,
                                                Map.of("Coterie-Timeout-Ms", "1500"),
                                                body));
                        responses.removeIf(
                                response -> response.status() == 503 || response.status() == 429);
                    } catch (UnreachableException _) {
                        // The coordinator has died, before or after its decision.
                    }
                    retries.addAndGet(responses.isEmpty() && method.equals("PUT") ? 1 : 0);
                    return !responses.isEmpty();
                });
        return responses.getFirst();
    }

    /** Waits for this many additional transfers, or until a client fails. */
    void awaitTransfers(int count) {
        int target = transfers.get() + count;
        PartitionableCluster.await(
                "transfers make progress",
                () -> transfers.get() >= target || clients.stream().anyMatch(Future::isDone));
    }

    /** Checks that another cluster has accounts, and that no money was created or lost. */
    static void verifySum(ApiClient node) {
        List<Integer> balances =
                IntStream.range(0, ACCOUNTS)
                        .mapToObj(i -> node.get("/v1/strong/bank/a" + i).requireSuccessOrNotFound())
                        .filter(response -> response.status() == 200)
                        .map(response -> ResponseJson.parse(response.body()).asInt())
                        .toList();
        assertThat(balances).isNotEmpty();
        assertThat(balances.stream().mapToInt(Integer::intValue).sum())
                .as("the sum of %s", balances)
                .isZero();
    }

    /** Checks that every acknowledged transfer was applied exactly once. */
    void stopAndVerifyBalances() throws InterruptedException, ExecutionException {
        isRunning = false;
        for (Future<?> client : clients) {
            client.get();
        }
        JsonNode accounts = snapshot(new SplittableRandom(CLIENTS));
        for (int i = 0; i < ACCOUNTS; i++) {
            assertThat(accounts.get(i).path("json").asInt())
                    .as("account %d", i)
                    .isEqualTo(expectedBalances.get(i));
        }
        assertThat(retries).as("transactions that were sent again").hasPositiveValue();
    }

    @Override
    public void close() {
        isRunning = false;
        threads.shutdownNow();
    }
}
