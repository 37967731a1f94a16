package coterie.simulator.cluster;

import static java.nio.charset.StandardCharsets.UTF_8;

import coterie.replication.api.Failure;
import coterie.replication.api.StrongRequest;
import coterie.replication.strong.register.StrongHistory;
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
 * Clients who read and change strong keys, each one request after the other: the first keys often,
 * so that requests meet, and the last ones seldom, so that values have to outlast trouble.
 */
final class StrongClients {

    private static final int CLIENTS = 3;
    private static final int KEYS = 12;
    private static final long LONGEST_NANOS = 3_000 * Scenario.MILLIS;

    private final SimulatedCluster cluster;
    private final SplittableRandom random;
    private final Map<Key, StrongHistory> histories = new TreeMap<>();
    private final List<Key> keys;

    StrongClients(SimulatedCluster cluster, SplittableRandom random) {
        this(cluster, random, StrongClients::key);
    }

    StrongClients(SimulatedCluster cluster, SplittableRandom random, IntFunction<Key> names) {
        this.keys = IntStream.range(0, KEYS).mapToObj(names).toList();
        this.cluster = cluster;
        this.random = random;
    }

    static Key key(int number) {
        return Key.of("strong", ("k" + number).getBytes(UTF_8));
    }

    List<Key> keys() {
        return keys;
    }

    void start() {
        for (int i = 0; i < CLIENTS; i++) {
            think();
        }
    }

    private void think() {
        cluster.schedule()
                .after(
                        random.nextLong(1, cluster.scenario().thinkNanos()),
                        "a strong client",
                        this::act);
    }

    private void act() {
        if (cluster.isHealing()) {
            return;
        }
        if (cluster.servers().isEmpty()) {
            think();
            return;
        }
        int index = random.nextInt(random.nextInt(4) == 0 ? KEYS : 2);
        Key key = keys.get(index);
        // Receipts keep a tombstone for longer than a run lasts, so most keys have none.
        boolean withIds = index == 0;
        ask(
                key,
                history(key).draw(random, now(), withIds),
                random.nextLong(20 * Scenario.MILLIS, LONGEST_NANOS),
                _ -> think());
    }

    StrongHistory history(Key key) {
        return histories.computeIfAbsent(key, _ -> new StrongHistory());
    }

    /** Reads a key, and tells whether that had an answer. */
    void read(Key key, Consumer<Boolean> done) {
        ask(key, history(key).read(now()), LONGEST_NANOS, done);
    }

    private void ask(
            Key key, StrongHistory.Asked asked, long timeoutNanos, Consumer<Boolean> done) {
        SimulatedProcess process = cluster.servers().get(random.nextInt(cluster.servers().size()));
        ClientRequest request =
                new ClientRequest(cluster, process, key + " " + asked.change(), timeoutNanos);
        process.node()
                .strongKeys()
                .strong(
                        new StrongRequest(
                                key,
                                Objects.requireNonNullElse(asked.change(), StrongRequest.Read.READ),
                                null,
                                timeoutNanos),
                        request.answer(outcome -> {
                            history(key).heard(asked, outcome, now());
                            done.accept(!(outcome instanceof Failure));
                        }));
        request.ifNeverAnswered(() -> done.accept(false));
    }

    private long now() {
        return cluster.schedule().now();
    }

    long answered() {
        return histories.values().stream().mapToLong(StrongHistory::answered).sum();
    }

    List<String> violations() {
        List<String> all = new ArrayList<>();
        histories.forEach(
                (key, history) -> history.violations().forEach(one -> all.add(key + ": " + one)));
        return all;
    }
}
