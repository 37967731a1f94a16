package coterie.cli.endtoend.cluster;

import static org.assertj.core.api.Assertions.assertThat;

import coterie.cli.api.ResponseJson;
import coterie.cli.testkit.LoadGate;
import coterie.cli.testkit.PartitionableCluster;
import coterie.ring.await.Await;
import java.io.IOException;
import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.SplittableRandom;
import java.util.concurrent.Executors;
import java.util.concurrent.ScheduledExecutorService;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.atomic.AtomicLongArray;
import java.util.concurrent.atomic.AtomicReference;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.TestReporter;
import tools.jackson.databind.JsonNode;

/**
 * Clients that read and write continuously with strict quorums (N = 3, W = 2, R = 2), and check
 * every response. Each key has one writer, which writes increasing numbers, and all clients read
 * it. A read must return at least the highest number that was acknowledged or read before it began.
 */
final class StrictQuorumLoad implements AutoCloseable {

    private static final Map<String, String> STRICT =
            Map.of(
                    "Coterie-N", "3",
                    "Coterie-R", "2",
                    "Coterie-W", "2",
                    "Coterie-Quorum", "strict");

    /** The pause between a response and the client's next request. */
    private static final long PAUSE_MILLIS = 2;

    private final PartitionableCluster cluster;
    private final int keys;
    private final AtomicLongArray highestObserved;
    private final List<Client> clients = new ArrayList<>();
    private final ScheduledExecutorService scheduler;
    private final Map<String, Phase> phases = new LinkedHashMap<>();
    private final AtomicReference<@Nullable Throwable> firstError = new AtomicReference<>();
    private final AtomicInteger acknowledgedWrites = new AtomicInteger();
    private final AtomicInteger checkedReads = new AtomicInteger();
    private final HttpClient http = HttpClient.newHttpClient();
    private final LoadGate gate;
    private volatile int[] targetNodes = {0};
    private volatile Phase phase = new Phase();

    /** The latencies and failures of the requests in one phase of a test. */
    private static final class Phase {
        private final List<Long> latenciesMicros = new ArrayList<>();
        private final List<String> failures = new ArrayList<>();

        synchronized void recordLatency(long nanos) {
            latenciesMicros.add(nanos / 1_000);
        }

        synchronized void recordFailure(String description) {
            failures.add(description);
        }

        synchronized int requests() {
            return latenciesMicros.size() + failures.size();
        }

        synchronized long percentileMicros(double fraction) {
            long[] sorted = latenciesMicros.stream().mapToLong(Long::longValue).sorted().toArray();
            return sorted.length == 0 ? 0 : sorted[(int) (fraction * (sorted.length - 1))];
        }

        synchronized List<String> failures() {
            return List.copyOf(failures);
        }
    }

    StrictQuorumLoad(PartitionableCluster cluster, int keys, int clients) {
        this(cluster, keys, clients, new LoadGate());
    }

    StrictQuorumLoad(PartitionableCluster cluster, int keys, int clients, LoadGate gate) {
        this.gate = gate;
        this.cluster = cluster;
        this.keys = keys;
        this.highestObserved = new AtomicLongArray(keys);
        for (int client = 0; client < clients; client++) {
            this.clients.add(new Client(client, clients));
        }
        this.scheduler = Executors.newScheduledThreadPool(clients);
    }

    /** Sends future requests to these nodes, and waits for the requests in flight. */
    void useNodes(int... nodes) {
        targetNodes = nodes;
        clients.forEach(Client::awaitCurrentRequest);
    }

    /** Attributes subsequent requests to a new phase. The first call starts the clients. */
    void startPhase(String name) {
        boolean isFirstPhase = phases.isEmpty();
        Phase next = new Phase();
        phases.put(name, next);
        phase = next;
        if (isFirstPhase) {
            for (Client client : clients) {
                var _ =
                        scheduler.scheduleWithFixedDelay(
                                client, 0, PAUSE_MILLIS, TimeUnit.MILLISECONDS);
            }
        }
    }

    /** Starts a phase, and waits until it has the given number of requests. */
    void runPhase(String name, int requests) {
        startPhase(name);
        Phase running = phases.get(name);
        PartitionableCluster.await(
                requests + " requests were made",
                () ->
                        running == null
                                || running.requests() >= requests
                                || firstError.get() != null);
    }

    /** Waits until this many further writes, and as many reads, have succeeded. */
    void awaitSuccesses(int count) {
        int writes = acknowledgedWrites.get() + count;
        int reads = checkedReads.get() + count;
        PartitionableCluster.await(
                count + " more reads and writes succeed",
                () -> {
                    assertThat(firstError.get()).isNull();
                    return acknowledgedWrites.get() >= writes && checkedReads.get() >= reads;
                });
    }

    /** Stops the clients after their current requests. */
    void stop() throws InterruptedException {
        scheduler.shutdown();
        assertThat(scheduler.awaitTermination(Await.LIMIT.toSeconds(), TimeUnit.SECONDS)).isTrue();
    }

    /** Sends one request per run. Any exception stops the load. */
    private final class Client implements Runnable {
        private final int clientIndex;
        private final int clientCount;
        private final SplittableRandom random;
        private final @Nullable String[] contexts = new String[keys];
        private final long[] lastWritten = new long[keys];

        Client(int clientIndex, int clientCount) {
            this.clientIndex = clientIndex;
            this.clientCount = clientCount;
            this.random = new SplittableRandom(clientIndex);
        }

        synchronized void awaitCurrentRequest() {}

        @Override
        public synchronized void run() {
            gate.awaitOpen();
            try {
                int key = random.nextInt(keys);
                if (key % clientCount == clientIndex && random.nextBoolean()) {
                    write(random, key, ++lastWritten[key], contexts);
                } else {
                    read(random, key);
                }
            } catch (InterruptedException | AssertionError | RuntimeException e) {
                firstError.compareAndSet(null, e);
                scheduler.shutdown();
            }
        }
    }

    private HttpRequest.Builder request(SplittableRandom random, int key) {
        int[] nodes = targetNodes;
        HttpRequest.Builder request =
                HttpRequest.newBuilder(
                                URI.create(
                                        cluster.url(nodes[random.nextInt(nodes.length)])
                                                + "/v1/kv/load/k"
                                                + key))
                        .timeout(Await.LIMIT);
        STRICT.forEach(request::header);
        return request;
    }

    /** Records the result in the phase in which the request began. Returns null if it failed. */
    private @Nullable HttpResponse<String> send(HttpRequest request) throws InterruptedException {
        long startNanos = System.nanoTime();
        Phase startPhase = phase;
        String failure;
        try {
            HttpResponse<String> response =
                    http.send(request, HttpResponse.BodyHandlers.ofString());
            if (response.statusCode() < 500) {
                startPhase.recordLatency(System.nanoTime() - startNanos);
                return response;
            }
            failure = response.statusCode() + " " + response.body();
        } catch (IOException e) {
            failure = e.toString();
        }
        startPhase.recordFailure(request.method() + " " + request.uri() + ": " + failure);
        return null;
    }

    private void write(SplittableRandom random, int key, long value, @Nullable String[] contexts)
            throws InterruptedException {
        HttpRequest.Builder request =
                request(random, key)
                        .header("Content-Type", "text/plain")
                        .PUT(HttpRequest.BodyPublishers.ofString(Long.toString(value)));
        String context = contexts[key];
        if (context != null) {
            request.header("Coterie-Context", context);
        }
        HttpResponse<String> response = send(request.build());
        if (response != null) {
            assertThat(response.statusCode()).as(response.body()).isEqualTo(204);
            contexts[key] = response.headers().firstValue("Coterie-Context").orElseThrow();
            acknowledgedWrites.incrementAndGet();
            highestObserved.accumulateAndGet(key, value, Math::max);
        }
    }

    private void read(SplittableRandom random, int key) throws InterruptedException {
        long minimum = highestObserved.get(key);
        HttpResponse<String> response =
                send(
                        request(random, key)
                                .header("Accept", "application/vnd.coterie.object+json")
                                .GET()
                                .build());
        if (response != null) {
            long value = maxSiblingValue(response);
            assertThat(value)
                    .as("k%d at %s: %s", key, response.uri(), response.body())
                    .isGreaterThanOrEqualTo(minimum);
            checkedReads.incrementAndGet();
            highestObserved.accumulateAndGet(key, value, Math::max);
        }
    }

    /** Returns 0 if the key is absent. */
    private static long maxSiblingValue(HttpResponse<String> response) {
        if (response.statusCode() == 404) {
            return 0;
        }
        long max = 0;
        for (JsonNode sibling : ResponseJson.parse(bytes(response)).path("siblings")) {
            max = Math.max(max, Long.parseLong(sibling.path("text").asString()));
        }
        return max;
    }

    private static byte[] bytes(HttpResponse<String> response) {
        return response.body().getBytes(StandardCharsets.UTF_8);
    }

    /** Stops the load, and checks every key with a final read. */
    void assertNoLostOrStaleValues() throws InterruptedException {
        stop();
        assertThat(firstError.get()).isNull();
        SplittableRandom random = new SplittableRandom();
        checkedReads.set(0);
        for (int key = 0; key < keys; key++) {
            read(random, key);
        }
        assertThat(checkedReads).as("final reads that succeeded").hasValue(keys);
    }

    void report(TestReporter reporter) {
        Phase baseline = phases.values().iterator().next();
        phases.forEach((name, results) ->
                reporter.publishEntry(
                        name,
                        String.format(
                                Locale.ROOT,
                                "%d requests, %d failed; p50 %d us, p99 %d us, %.2f x baseline p99",
                                results.requests(),
                                results.failures().size(),
                                results.percentileMicros(0.5),
                                results.percentileMicros(0.99),
                                (double) results.percentileMicros(0.99)
                                        / baseline.percentileMicros(0.99))));
    }

    /**
     * @param phaseWithKill the phase in which a node was killed and requests may fail, or an empty
     *     string
     */
    void assertNoFailuresExceptIn(String phaseWithKill) {
        phases.forEach((name, results) -> {
            if (!name.equals(phaseWithKill)) {
                assertThat(results.failures()).as(name).isEmpty();
            }
        });
    }

    @Override
    public void close() {
        scheduler.shutdownNow();
    }
}
