package coterie.cli.endtoend.cluster;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import com.fasterxml.jackson.databind.JsonNode;
import coterie.cli.api.ApiClient;
import coterie.cli.api.ResponseJson;
import coterie.cli.api.UnreachableException;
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

/** Clerks who move money between strong keys through any node, and keep their own books of it. */
final class Bank implements AutoCloseable {

    private static final int ACCOUNTS = 6;
    private static final int CLERKS = 3;

    private final List<ApiClient> nodes;
    private final AtomicIntegerArray books = new AtomicIntegerArray(ACCOUNTS);
    private final AtomicInteger transfers = new AtomicInteger();
    private final AtomicInteger sentAgain = new AtomicInteger();
    private final ExecutorService threads = Executors.newFixedThreadPool(CLERKS);
    private final List<Future<?>> clerks = new ArrayList<>();
    private volatile boolean isOpen = true;

    Bank(List<ApiClient> nodes) {
        this.nodes = nodes;
        for (int clerk = 0; clerk < CLERKS; clerk++) {
            SplittableRandom random = new SplittableRandom(clerk);
            clerks.add(threads.submit(() -> work(random)));
        }
    }

    private void work(SplittableRandom random) {
        while (isOpen) {
            JsonNode accounts = snapshot(random);
            int from = random.nextInt(ACCOUNTS);
            int to = (from + random.nextInt(1, ACCOUNTS)) % ACCOUNTS;
            int amount = random.nextInt(1, 1_000);
            String entries =
                    entry(accounts.get(from), -amount) + "," + entry(accounts.get(to), amount);
            int status =
                    insist(random, "PUT", "/v1/transactions/t" + random.nextLong(), entries)
                            .status();
            assertThat(status).isIn(200, 412);
            if (status == 200) {
                books.addAndGet(from, -amount);
                books.addAndGet(to, amount);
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
                                insist(random, "POST", "/v1/snapshot", entries).successful().body())
                        .path("keys");
        assertThat(accounts.findValues("json").stream().mapToInt(JsonNode::asInt).sum())
                .as("the sum of %s", accounts)
                .isZero();
        return accounts;
    }

    /** Sends the same to one node after another until one has an outcome. */
    private ApiClient.ApiResponse insist(
            SplittableRandom random, String method, String target, String entries) {
        byte[] body = ("{'keys':[" + entries + "]}").replace('\'', '"').getBytes(UTF_8);
        List<ApiClient.ApiResponse> answers = new ArrayList<>();
        PartitionableCluster.await(
                target + " has an outcome",
                () -> {
                    try {
                        answers.add(
                                nodes.get(random.nextInt(nodes.size()))
                                        .request(
                                                method,
                                                target,
                                                Map.of("Coterie-Timeout-Ms", "1500"),
                                                body));
                        answers.removeIf(
                                answer -> answer.status() == 503 || answer.status() == 429);
                    } catch (UnreachableException _) {
                        // The coordinator has died, before or after its decision.
                    }
                    sentAgain.addAndGet(answers.isEmpty() && method.equals("PUT") ? 1 : 0);
                    return !answers.isEmpty();
                });
        return answers.getFirst();
    }

    /** Waits for so many more transfers, or until a clerk has found something wrong. */
    void awaitTransfers(int more) {
        int until = transfers.get() + more;
        PartitionableCluster.await(
                "the bank goes on",
                () -> transfers.get() >= until || clerks.stream().anyMatch(Future::isDone));
    }

    /**
     * Ends the day: each account has what the acknowledged transfers come to, each counted once.
     */
    void audit() throws InterruptedException, ExecutionException {
        isOpen = false;
        for (Future<?> clerk : clerks) {
            clerk.get();
        }
        JsonNode accounts = snapshot(new SplittableRandom(CLERKS));
        for (int i = 0; i < ACCOUNTS; i++) {
            assertThat(accounts.get(i).path("json").asInt())
                    .as("account %d", i)
                    .isEqualTo(books.get(i));
        }
        assertThat(sentAgain).as("transactions that were sent again").hasPositiveValue();
    }

    @Override
    public void close() {
        isOpen = false;
        threads.shutdownNow();
    }
}
