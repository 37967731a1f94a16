package coterie.cli.endtoend.cluster;

import static java.nio.charset.StandardCharsets.UTF_8;

import coterie.cli.api.ApiClient;
import coterie.cli.api.ResponseJson;
import coterie.cli.api.UnreachableException;
import coterie.cli.testkit.LoadGate;
import coterie.cli.testkit.PartitionableCluster;
import coterie.client.CoterieException;
import coterie.cluster.api.Failure;
import coterie.cluster.api.StrongOutcome;
import coterie.cluster.api.StrongRequest.Change;
import coterie.cluster.register.Condition;
import coterie.cluster.register.Version;
import coterie.features.strong.register.StrongHistory;
import coterie.storage.version.Content;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.SplittableRandom;
import java.util.TreeMap;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;
import java.util.concurrent.Semaphore;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * Clients that read and write a few strong keys through all nodes, and record each key's history
 * for a linearizability check.
 */
final class StrongKeyLoad implements AutoCloseable {

    private static final int KEYS = 4;
    private static final int CLIENTS = 6;

    private final List<StrongHistory> histories =
            Stream.generate(StrongHistory::new).limit(KEYS).toList();
    private final ExecutorService threads = Executors.newFixedThreadPool(CLIENTS);
    private final List<Future<?>> clients = new ArrayList<>();
    private final Semaphore retryPermits = new Semaphore(0);
    private final AtomicInteger completed = new AtomicInteger();
    private final LoadGate gate;
    private volatile boolean isStopped;

    StrongKeyLoad(List<ApiClient> nodes) {
        this(nodes, new LoadGate());
    }

    StrongKeyLoad(List<ApiClient> nodes, LoadGate gate) {
        this.gate = gate;
        for (int i = 0; i < CLIENTS; i++) {
            ApiClient node = nodes.get(i % nodes.size());
            SplittableRandom random = new SplittableRandom(i);
            clients.add(threads.submit(() -> runClient(node, random)));
        }
    }

    /** Waits until this many additional requests have completed without a failure. */
    void awaitResponses(int count) {
        int target = completed.get() + count;
        PartitionableCluster.await(
                count + " more requests complete",
                () -> {
                    retryPermits.drainPermits();
                    retryPermits.release(CLIENTS);
                    return completed.get() >= target;
                });
    }

    private void runClient(ApiClient node, SplittableRandom random) {
        while (!isStopped) {
            gate.awaitOpen();
            int key = random.nextInt(KEYS);
            StrongHistory history = histories.get(key);
            StrongHistory.TrackedRequest request;
            synchronized (history) {
                request = history.nextRandomRequest(random, System.nanoTime(), key % 2 == 0);
            }
            StrongOutcome outcome = send(node, "/v1/strong/load/k" + key, request.change());
            synchronized (history) {
                history.recordOutcome(request, outcome, System.nanoTime());
            }
            if (outcome instanceof Failure) {
                // Otherwise a dead node's clients would flood the history.
                retryPermits.acquireUninterruptibly();
            } else {
                completed.incrementAndGet();
            }
        }
    }

    private static StrongOutcome send(ApiClient node, String path, @Nullable Change change) {
        Map<String, String> headers = new TreeMap<>(Map.of("Coterie-Timeout-Ms", "1500"));
        Content content = change != null && change.value() instanceof Content value ? value : null;
        if (change != null) {
            switch (change.condition()) {
                case Condition.Always _ -> {}
                case Condition.Absent _ -> headers.put("If-None-Match", "*");
                case Condition.Unchanged(Version since) ->
                        headers.put("If-Match", "\"" + since + "\"");
            }
            if (change.requestId() != null) {
                headers.put("Coterie-Request-Id", change.requestId());
            }
        }
        String method = change == null ? "GET" : content == null ? "DELETE" : "PUT";
        try {
            return outcome(
                    node.request(method, path, headers, content == null ? null : content.bytes()));
        } catch (UnreachableException e) {
            // Each unknown write widens the checker's search, and one that was never sent is known.
            return failure(
                    !(e.getCause() instanceof CoterieException cause) || cause.mayHaveApplied());
        }
    }

    private static StrongOutcome outcome(ApiClient.ApiResponse response) {
        Version version = Version.parse(String.valueOf(response.etag()).replace("\"", ""));
        return switch (response.status()) {
            case 200 ->
                    new StrongOutcome.Found(
                            Objects.requireNonNull(version),
                            new Content("text/plain", response.body()));
            case 204 -> new StrongOutcome.Changed(version);
            case 404 -> StrongOutcome.Absent.ABSENT;
            case 412 ->
                    new StrongOutcome.ConditionFailed(
                            Version.parse(
                                    ResponseJson.parse(response.body())
                                            .path("version")
                                            .asString()));
            case 429, 503 ->
                    failure(
                            ResponseJson.parse(response.body())
                                    .path("outcome")
                                    .asString()
                                    .equals("unknown"));
            default -> throw new AssertionError(new String(response.body(), UTF_8));
        };
    }

    private static Failure failure(boolean isUnknown) {
        return new Failure.QuorumNotMet(
                2,
                0,
                List.of(),
                isUnknown ? Failure.Outcome.UNKNOWN : Failure.Outcome.NOTHING_DONE);
    }

    /** Stops the load, and returns the linearizability violations. */
    List<String> stopAndFindViolations() throws ExecutionException, InterruptedException {
        close();
        for (Future<?> client : clients) {
            client.get();
        }
        return histories.stream().flatMap(history -> history.violations().stream()).toList();
    }

    @Override
    public void close() {
        isStopped = true;
        retryPermits.release(CLIENTS);
        threads.shutdown();
    }
}
