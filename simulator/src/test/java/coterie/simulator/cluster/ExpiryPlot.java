package coterie.simulator.cluster;

import static java.nio.charset.StandardCharsets.UTF_8;

import coterie.replication.Node;
import coterie.replication.api.Failure;
import coterie.replication.api.GetRequest;
import coterie.replication.api.PutRequest;
import coterie.replication.api.Quorum;
import coterie.replication.api.ReadOutcome;
import coterie.replication.api.ReplicaCount;
import coterie.replication.api.SnapshotOutcome;
import coterie.replication.api.StrongOutcome;
import coterie.replication.api.StrongRequest;
import coterie.replication.api.TransactionRequest;
import coterie.replication.api.WriteOutcome;
import coterie.replication.strong.register.Condition;
import coterie.ring.Key;
import coterie.storage.table.ShardTable;
import coterie.storage.version.Content;
import coterie.storage.version.Siblings;
import coterie.storage.version.Value;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.SortedMap;
import java.util.SplittableRandom;
import java.util.TreeMap;
import java.util.function.Consumer;
import java.util.stream.IntStream;

/**
 * Clients of expiring ordinary keys, strong keys and transactions in a simulation with random
 * failures.
 */
final class ExpiryPlot {
    private static final long SECOND_NANOS = 1_000 * Scenario.MILLIS;
    private static final long TIMEOUT_NANOS = 2 * SECOND_NANOS;

    /** The error of cluster time here: the delay of a report and of a grant, and drift. */
    private static final long ERROR_MILLIS = 4_000;

    /** After these turns of 5 s, tombstones have been purged. */
    private static final int PURGE_TURNS = 12;

    private static final List<Key> PAIR = List.of(key("left"), key("right"));

    private final SimulatedCluster cluster;
    private final SplittableRandom random;
    private final List<String> violations = new ArrayList<>();

    /** By the name of a value, the true time at which it is meant to expire. */
    private final Map<String, Long> deadlines = new TreeMap<>();

    /** Keys that were written once, to all replicas or as a strong key, with the value's name. */
    private final Map<Key, String> written = new TreeMap<>();

    /** By the name of a value, when it was known to be superseded or to have expired. */
    private final Map<String, Long> goneSince = new TreeMap<>();

    private int checked;

    ExpiryPlot(SimulatedCluster cluster) {
        this.cluster = cluster;
        this.random = new SplittableRandom(cluster.scenario().seed());
        var _ = new ExpiryInterceptor(cluster, ExpiryFault.NONE);
    }

    private static Key key(String name) {
        return Key.of(ExpiryInterceptor.PREFIX, name.getBytes(UTF_8));
    }

    private long now() {
        return cluster.schedule().time().wallMillis();
    }

    private void require(boolean holds, String what) {
        checked++;
        if (!holds) {
            violations.add(what + " at " + cluster.schedule().now() / Scenario.MILLIS + " ms");
        }
    }

    void start() {
        cluster.beginStrongKeys();

        turn(new DiskRollbacks(cluster, new DiskWipes(cluster, random), random));
    }

    private void turn(DiskRollbacks copies) {
        if (cluster.isHealing()) {
            return;
        }
        cluster.schedule()
                .after(random.nextLong(SECOND_NANOS / 4), "the expiry plot", () -> turn(copies));
        if (cluster.scenario().seed() % 3 == 1 && random.nextInt(20) == 0) {
            Machine restored = copies.strikeWhereOneRemembers();
            if (restored != null) {
                restored.start();
            }
        }
        if (!cluster.servers().isEmpty()) {
            Node node = cluster.servers().get(random.nextInt(cluster.servers().size())).node();
            if (node.clusterMillis() != Value.NO_TIME) {
                act(node);
            }
        }
    }

    private void act(Node node) {
        switch (random.nextInt(12)) {
            case 0, 1 -> writeOnce(node);
            case 2, 3, 4, 5, 6 -> {
                if (!written.isEmpty()) {
                    readOnce(
                            node,
                            List.copyOf(written.keySet()).get(random.nextInt(written.size())));
                }
            }
            case 7, 8 -> update(node, key("hot" + random.nextInt(3)));
            case 9 -> transact(node);
            case 10 -> snapshot(node);
            default -> node.repair().startRound(_ -> {});
        }
    }

    private Content value(Node node) {
        String name = "v" + deadlines.size();
        long ttlMillis = random.nextLong(1_000, 20_000);
        deadlines.put(name, now() + ttlMillis);
        return NamedValues.named(name, 0).expiringAt(node.clusterMillis() + ttlMillis);
    }

    private long deadline(String name) {
        return Objects.requireNonNull(deadlines.get(name));
    }

    private void shown(Value value, long askedAt) {
        String name = NamedValues.name(value);
        require(askedAt <= deadline(name) + 2 * ERROR_MILLIS, name + " was shown late");
        require(askedAt <= goneSince.getOrDefault(name, Long.MAX_VALUE), name + " came back");
    }

    private void writeOnce(Node node) {
        Content value = value(node);
        String name = NamedValues.name(value);
        boolean isStrong = random.nextBoolean();
        Key key = key((isStrong ? "s" : "o") + name);
        Consumer<Object> note =
                outcome -> {
                    if (!(outcome instanceof Failure)) {
                        written.put(key, name);
                    }
                };
        if (isStrong) {
            node.strongKeys()
                    .strong(
                            new StrongRequest(
                                    key,
                                    new StrongRequest.Change(Condition.Absent.ABSENT, value),
                                    null,
                                    TIMEOUT_NANOS),
                            note::accept);
        } else {
            node.ordinaryKeys()
                    .put(
                            new PutRequest(
                                    key,
                                    value,
                                    null,
                                    null,
                                    ReplicaCount.Word.ALL,
                                    Quorum.Kind.STRICT,
                                    TIMEOUT_NANOS),
                            note::accept);
        }
    }

    private void readOnce(Node node, Key key) {
        String name = Objects.requireNonNull(written.get(key));
        long askedAt = now();
        Runnable absent =
                () -> require(now() >= deadline(name) - 2 * ERROR_MILLIS, name + " expired early");
        if (key.bytes()[0] == 's') {
            node.strongKeys()
                    .strong(
                            new StrongRequest(key, StrongRequest.Read.READ, null, TIMEOUT_NANOS),
                            outcome -> {
                                if (outcome instanceof StrongOutcome.Found found) {
                                    shown(found.content(), askedAt);
                                } else if (outcome instanceof StrongOutcome.Absent) {
                                    absent.run();
                                    goneSince.putIfAbsent(name, now());
                                }
                            });
        } else {
            read(
                    node,
                    key,
                    siblings -> {
                        if (siblings.isAbsent()) {
                            absent.run();
                        }
                    });
        }
    }

    private void read(Node node, Key key, Consumer<Siblings> listener) {
        long askedAt = now();
        node.ordinaryKeys()
                .get(
                        new GetRequest(
                                key,
                                null,
                                null,
                                ReplicaCount.Word.QUORUM,
                                Quorum.Kind.STRICT,
                                TIMEOUT_NANOS),
                        outcome -> {
                            if (outcome instanceof ReadOutcome.Read read) {
                                read.siblings()
                                        .values()
                                        .forEach(one -> shown(one.value(), askedAt));
                                listener.accept(read.siblings());
                            }
                        });
    }

    /** Replaces what it has read, or writes blindly. */
    private void update(Node node, Key key) {
        read(
                node,
                key,
                found -> {
                    Siblings seen = random.nextBoolean() ? found : Siblings.NONE;
                    PutRequest put =
                            new PutRequest(
                                    key,
                                    value(node),
                                    seen.context(),
                                    null,
                                    ReplicaCount.Word.ALL,
                                    Quorum.Kind.STRICT,
                                    TIMEOUT_NANOS);
                    node.ordinaryKeys()
                            .put(
                                    put,
                                    outcome -> {
                                        if (outcome instanceof WriteOutcome.Written) {
                                            seen.values()
                                                    .forEach(one ->
                                                            goneSince.putIfAbsent(
                                                                    NamedValues.name(one.value()),
                                                                    now()));
                                        }
                                    });
                });
    }

    /** Gives both keys one value. Often it leaves them alone for long enough to expire. */
    private void transact(Node node) {
        if (cluster.schedule().now() / (10 * SECOND_NANOS) % 3 == 0) {
            Content value = value(node);
            List<TransactionRequest.Part> parts =
                    PAIR.stream()
                            .map(key ->
                                    new TransactionRequest.Part(
                                            key, Condition.Always.ALWAYS, value))
                            .toList();
            node.strongKeys()
                    .transact(
                            new TransactionRequest(
                                    NamedValues.name(value), parts, null, TIMEOUT_NANOS),
                            _ -> {});
        }
    }

    /** Each key expires by itself, so one may be missing, but only at about its time. */
    private void snapshot(Node node) {
        node.strongKeys()
                .snapshot(
                        PAIR,
                        TIMEOUT_NANOS,
                        outcome -> {
                            if (outcome
                                    instanceof
                                    SnapshotOutcome.Taken(
                                            SortedMap<Key, StrongOutcome.Found> values)) {
                                List<String> names =
                                        values.values().stream()
                                                .map(found -> NamedValues.name(found.content()))
                                                .distinct()
                                                .toList();
                                require(names.size() < 2, "a snapshot mixes " + names);
                                require(
                                        values.size() != 1
                                                || now()
                                                        >= deadline(names.getFirst())
                                                                - 2 * ERROR_MILLIS,
                                        "a snapshot has half of " + names);
                            }
                        });
    }

    int checked() {
        return checked;
    }

    /** Restarts all nodes with correct clocks, and waits until every value has been freed. */
    List<String> finish() {
        for (Machine machine : cluster.machines()) {
            machine.crash();
            machine.setClockSkewMillis(0);
            machine.start();
        }
        for (int turn = 0; turn < 40 && (turn < PURGE_TURNS || unfreed() > 0); turn++) {
            cluster.schedule().time().advance(5 * SECOND_NANOS);
            cluster.servers().forEach(one -> one.node().repair().startRound(_ -> {}));
        }
        Node node = cluster.servers().getFirst().node();
        written.keySet().forEach(key -> readOnce(node, key));
        IntStream.range(0, 3).forEach(hot -> read(node, key("hot" + hot), _ -> {}));
        cluster.schedule().time().advance(TIMEOUT_NANOS);
        boolean hasLoss =
                cluster.servers().stream()
                        .anyMatch(
                                one -> one.node().strongKeys().strongStatus().lostPartitions() > 0);
        require(unfreed() == 0 || hasLoss, unfreed() + " rows stay in the expiry index");
        // That rule counts all repairs, but waits only for the scenario's own keys to converge.
        cluster.findings().violations().stream()
                .filter(one -> one.rule() != Rule.REPAIR_COMES_TO_REST)
                .forEach(one -> violations.add(one.toString()));
        return violations;
    }

    private int unfreed() {
        return cluster.machines().stream()
                .mapToInt(one -> ExpiryInterceptor.rows(one, ShardTable.EXPIRIES))
                .sum();
    }
}
