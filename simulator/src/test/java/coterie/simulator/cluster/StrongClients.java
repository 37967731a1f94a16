package coterie.simulator.cluster;

import static java.nio.charset.StandardCharsets.UTF_8;

import coterie.cluster.api.Failure;
import coterie.cluster.api.StrongRequest;
import coterie.features.strong.register.StrongHistory;
import coterie.ring.Key;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.SplittableRandom;
import java.util.TreeMap;
import java.util.function.Consumer;
import java.util.function.IntFunction;
import java.util.stream.IntStream;

/**
 * Clients that read and write strong keys, each with one request at a time. They use the first keys
 * often, so that requests conflict, and the others rarely, so that values must survive failures.
 */
public final class StrongClients {

    private static final int CLIENTS = 3;
    private static final int KEYS = 12;
    private static final long MAX_TIMEOUT_NANOS = 3_000 * Scenario.MILLIS;

    private final SimulatedCluster cluster;
    private final SplittableRandom random;
    private final Map<Key, StrongHistory> histories = new TreeMap<>();
    private final List<Key> keys;

    public StrongClients(SimulatedCluster cluster, SplittableRandom random) {
        this(cluster, random, StrongClients::key);
    }

    StrongClients(SimulatedCluster cluster, SplittableRandom random, IntFunction<Key> keyFactory) {
        this.keys = IntStream.range(0, KEYS).mapToObj(keyFactory).toList();
        this.cluster = cluster;
        this.random = random;
    }

    static Key key(int number) {
        return Key.of("strong", ("k" + number).getBytes(UTF_8));
    }

    List<Key> keys() {
        return keys;
    }

    public void start() {
        for (int i = 0; i < CLIENTS; i++) {
            scheduleNextRequest();
        }
    }

    private void scheduleNextRequest() {
        cluster.scheduler()
                .after(
                        random.nextLong(1, cluster.scenario().thinkTimeNanos()),
                        "a strong client",
                        this::sendRandomRequest);
    }

    private void sendRandomRequest() {
        if (cluster.isHealing()) {
            return;
        }
        if (cluster.servingProcesses().isEmpty()) {
            scheduleNextRequest();
            return;
        }
        int index = random.nextInt(random.nextInt(4) == 0 ? KEYS : 2);
        Key key = keys.get(index);
        // Request ids create receipts, which delay the purge of a tombstone beyond the end of a
        // run. So only one key uses them.
        boolean withRequestIds = index == 0;
        send(
                key,
                history(key).nextRandomRequest(random, now(), withRequestIds),
                random.nextLong(20 * Scenario.MILLIS, MAX_TIMEOUT_NANOS),
                _ -> scheduleNextRequest());
    }

    StrongHistory history(Key key) {
        return histories.computeIfAbsent(key, _ -> new StrongHistory());
    }

    /** Reads a key, and reports whether the read succeeded. */
    void read(Key key, Consumer<Boolean> onResult) {
        send(key, history(key).startRead(now()), MAX_TIMEOUT_NANOS, onResult);
    }

    private void send(
            Key key,
            StrongHistory.TrackedRequest operation,
            long timeoutNanos,
            Consumer<Boolean> onResult) {
        SimulatedProcess process =
                cluster.servingProcesses().get(random.nextInt(cluster.servingProcesses().size()));
        ClientRequest request =
                new ClientRequest(cluster, process, key + " " + operation.change(), timeoutNanos);
        process.node()
                .strongKeys()
                .execute(
                        new StrongRequest(
                                key,
                                Objects.requireNonNullElse(
                                        operation.change(), StrongRequest.Read.READ),
                                null,
                                timeoutNanos),
                        request.withResponseChecks(outcome -> {
                            history(key).recordOutcome(operation, outcome, now());
                            onResult.accept(!(outcome instanceof Failure));
                        }));
        request.onDeathWithoutResponse(() -> onResult.accept(false));
    }

    private long now() {
        return cluster.scheduler().now();
    }

    long responseCount() {
        return histories.values().stream().mapToLong(StrongHistory::responseCount).sum();
    }

    List<String> violations() {
        List<String> violations = new ArrayList<>();
        histories.forEach((key, history) ->
                history.violations().forEach(violation -> violations.add(key + ": " + violation)));
        return violations;
    }
}
