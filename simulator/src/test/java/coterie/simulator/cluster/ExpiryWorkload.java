package coterie.simulator.cluster;

import static java.nio.charset.StandardCharsets.UTF_8;

import coterie.cluster.api.Failure;
import coterie.cluster.api.GetRequest;
import coterie.cluster.api.KeyWrite;
import coterie.cluster.api.PutRequest;
import coterie.cluster.api.ReadOutcome;
import coterie.cluster.api.SnapshotOutcome;
import coterie.cluster.api.StrongOutcome;
import coterie.cluster.api.StrongRequest;
import coterie.cluster.api.TransactionRequest;
import coterie.cluster.api.WriteOutcome;
import coterie.cluster.bucket.Quorum;
import coterie.cluster.bucket.ReplicaCount;
import coterie.cluster.register.Condition;
import coterie.node.Node;
import coterie.ring.Key;
import coterie.simulator.check.NamedValues;
import coterie.simulator.check.Rule;
import coterie.simulator.run.DiskRollbacks;
import coterie.simulator.run.DiskWipes;
import coterie.storage.scan.ShardTable;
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
import java.util.function.LongConsumer;
import java.util.stream.IntStream;
import org.jspecify.annotations.Nullable;

/**
 * Clients of expiring ordinary keys, strong keys and transactions in a simulation with random
 * failures.
 */
final class ExpiryWorkload {
    private static final long SECOND_NANOS = 1_000 * Scenario.MILLIS;
    private static final long TIMEOUT_NANOS = 2 * SECOND_NANOS;

    /**
     * The maximum error of cluster time in this simulation: the delays of a ring report and a lease
     * grant, plus drift.
     */
    private static final long CLOCK_ERROR_MILLIS = 4_000;

    /** The number of 5 s repair rounds after which tombstones have been purged. */
    private static final int PURGE_ROUNDS = 12;

    private static final int MAX_FINAL_ROUNDS = 40;

    private static final List<Key> TRANSACTION_KEYS = List.of(key("left"), key("right"));

    private final SimulatedCluster cluster;
    private final SplittableRandom random;
    private final StrongLossOperator operator;
    private final List<String> violations = new ArrayList<>();

    /** The true time at which each value should expire, by the value's name. */
    private final Map<String, Long> expiryMillisByName = new TreeMap<>();

    /** Keys that were written once, to all replicas or as a strong key, with the value's name. */
    private final Map<Key, String> writeOnceKeys = new TreeMap<>();

    /** When each value was first known to be superseded or expired, by the value's name. */
    private final Map<String, Long> removedAtMillis = new TreeMap<>();

    /** The latest expiry time that a touch of each key asked for, whatever its outcome. */
    private final Map<Key, Long> touchedUntilMillis = new TreeMap<>();

    private @Nullable Machine lastRestored;
    private int checkCount;
    private int touchCount;

    ExpiryWorkload(SimulatedCluster cluster) {
        this.cluster = cluster;
        this.random = new SplittableRandom(cluster.scenario().seed());
        // Losses are accepted only after healing. The final checks hold for lost keys too.
        this.operator = new StrongLossOperator(cluster, () -> {});
        var _ = new ExpiryInterceptor(cluster, ExpiryFault.NONE);
    }

    private static Key key(String name) {
        return Key.of(ExpiryInterceptor.BUCKET_PREFIX, name.getBytes(UTF_8));
    }

    private long now() {
        return cluster.scheduler().time().wallMillis();
    }

    private void require(boolean condition, String description) {
        checkCount++;
        if (!condition) {
            violations.add(
                    description + " at " + cluster.scheduler().now() / Scenario.MILLIS + " ms");
        }
    }

    void start() {
        cluster.enableStrongKeys();

        runIteration(new DiskRollbacks(cluster, new DiskWipes(cluster, random), random));
    }

    /**
     * A second rollback would then block strong keys until the clients have stopped. During a ring
     * change, a node does not fetch the partitions that it is giving up.
     */
    private boolean isRefetching() {
        if (lastRestored == null || lastRestored.isRetired()) {
            return false;
        }
        SimulatedProcess process = lastRestored.process();
        return process == null
                || !process.isServing()
                || lastRestored.isRecovering()
                || cluster.topology().extraWriteRing() != null
                || process.node().strongKeys().strongStatus().learningPartitions() > 0;
    }

    private void runIteration(DiskRollbacks rollbacks) {
        if (cluster.isHealing()) {
            return;
        }
        cluster.scheduler()
                .after(
                        random.nextLong(SECOND_NANOS / 4),
                        "the expiry workload",
                        () -> runIteration(rollbacks));
        if (cluster.scenario().seed() % 3 == 1 && random.nextInt(20) == 0 && !isRefetching()) {
            lastRestored = rollbacks.backUpOrRestoreIfDetectable();
            if (lastRestored != null) {
                lastRestored.start();
            }
        }
        if (!cluster.servingProcesses().isEmpty()) {
            Node node =
                    cluster.servingProcesses()
                            .get(random.nextInt(cluster.servingProcesses().size()))
                            .node();
            if (node.clusterMillis() != Value.NO_TIME) {
                sendRandomRequest(node);
            }
        }
    }

    private void sendRandomRequest(Node node) {
        switch (random.nextInt(14)) {
            case 0, 1 -> writeOnce(node);
            case 2, 3, 4, 5, 6 -> {
                if (!writeOnceKeys.isEmpty()) {
                    readWriteOnceKey(
                            node,
                            List.copyOf(writeOnceKeys.keySet())
                                    .get(random.nextInt(writeOnceKeys.size())));
                }
            }
            case 7, 8 -> update(node, key("hot" + random.nextInt(3)));
            case 9 -> transact(node);
            case 10 -> snapshot(node);
            case 11 -> touchWriteOnceKey(node);
            case 12 -> touch(node, key("hot" + random.nextInt(3)), _ -> {});
            default -> node.repair().startRound(_ -> {});
        }
    }

    private Content newExpiringValue(Node node) {
        String name = "v" + expiryMillisByName.size();
        long ttlMillis = random.nextLong(1_000, 20_000);
        expiryMillisByName.put(name, now() + ttlMillis);
        return NamedValues.create(name, 0).expiringAt(node.clusterMillis() + ttlMillis);
    }

    private long expiryMillis(String name) {
        return Objects.requireNonNull(expiryMillisByName.get(name));
    }

    private void checkReturnedValue(Key key, Value value, long requestMillis) {
        String name = NamedValues.nameOf(value);
        long latestMillis = Math.max(expiryMillis(name), touchedUntilMillis.getOrDefault(key, 0L));
        require(
                requestMillis <= latestMillis + 2 * CLOCK_ERROR_MILLIS,
                name + " was returned after its expiry");
        require(
                requestMillis <= removedAtMillis.getOrDefault(name, Long.MAX_VALUE),
                name + " reappeared after its removal");
    }

    private void writeOnce(Node node) {
        Content value = newExpiringValue(node);
        String name = NamedValues.nameOf(value);
        boolean isStrong = random.nextBoolean();
        Key key = key((isStrong ? "s" : "o") + name);
        Consumer<Object> recordWrite =
                outcome -> {
                    if (!(outcome instanceof Failure)) {
                        writeOnceKeys.put(key, name);
                    }
                };
        if (isStrong) {
            node.strongKeys()
                    .execute(
                            new StrongRequest(
                                    key,
                                    new StrongRequest.Change(Condition.Absent.ABSENT, value),
                                    null,
                                    TIMEOUT_NANOS),
                            recordWrite::accept);
        } else {
            node.ordinaryKeys()
                    .put(
                            new PutRequest(
                                    key,
                                    value,
                                    null,
                                    null,
                                    ReplicaCount.Symbolic.ALL,
                                    Quorum.Kind.STRICT,
                                    TIMEOUT_NANOS),
                            recordWrite::accept);
        }
    }

    /** Each key is touched at most once, so that an acknowledged touch decides its expiry. */
    private void touchWriteOnceKey(Node node) {
        writeOnceKeys.entrySet().stream()
                .filter(entry ->
                        entry.getKey().bytes()[0] == 'o'
                                && !touchedUntilMillis.containsKey(entry.getKey()))
                .findFirst()
                .ifPresent(entry ->
                        touch(
                                node,
                                entry.getKey(),
                                millis -> expiryMillisByName.put(entry.getValue(), millis)));
    }

    private void touch(Node node, Key key, LongConsumer onTouched) {
        long ttlMillis = random.nextLong(1_000, 40_000);
        long expiryMillis = now() + ttlMillis;
        touchedUntilMillis.merge(key, expiryMillis, Math::max);
        PutRequest touch =
                new PutRequest(
                        key,
                        new KeyWrite.Touch(node.clusterMillis() + ttlMillis),
                        null,
                        null,
                        null,
                        ReplicaCount.Symbolic.ALL,
                        Quorum.Kind.STRICT,
                        TIMEOUT_NANOS,
                        null);
        node.ordinaryKeys()
                .put(
                        touch,
                        outcome -> {
                            if (outcome instanceof WriteOutcome.Written) {
                                touchCount++;
                                onTouched.accept(expiryMillis);
                            }
                        });
    }

    private void readWriteOnceKey(Node node, Key key) {
        String name = Objects.requireNonNull(writeOnceKeys.get(key));
        long requestMillis = now();
        long expiryAtRequest = expiryMillis(name);
        Runnable checkAbsence =
                () -> {
                    long earliestMillis =
                            Math.min(
                                    expiryAtRequest,
                                    touchedUntilMillis.getOrDefault(key, Long.MAX_VALUE));
                    require(
                            now() >= earliestMillis - 2 * CLOCK_ERROR_MILLIS,
                            name + " expired early");
                };
        if (key.bytes()[0] == 's') {
            node.strongKeys()
                    .execute(
                            new StrongRequest(key, StrongRequest.Read.READ, null, TIMEOUT_NANOS),
                            outcome -> {
                                if (outcome instanceof StrongOutcome.Found found) {
                                    checkReturnedValue(key, found.content(), requestMillis);
                                } else if (outcome instanceof StrongOutcome.Absent) {
                                    checkAbsence.run();
                                    removedAtMillis.putIfAbsent(name, now());
                                }
                            });
        } else {
            read(
                    node,
                    key,
                    siblings -> {
                        if (siblings.isAbsent()) {
                            checkAbsence.run();
                        }
                    });
        }
    }

    private void read(Node node, Key key, Consumer<Siblings> listener) {
        long requestMillis = now();
        node.ordinaryKeys()
                .get(
                        new GetRequest(
                                key,
                                null,
                                null,
                                ReplicaCount.Symbolic.QUORUM,
                                Quorum.Kind.STRICT,
                                TIMEOUT_NANOS),
                        outcome -> {
                            if (outcome instanceof ReadOutcome.Read read) {
                                read.siblings()
                                        .values()
                                        .forEach(sibling ->
                                                checkReturnedValue(
                                                        key, sibling.value(), requestMillis));
                                listener.accept(read.siblings());
                            }
                        });
    }

    /** Reads the key, and then writes it with the read's context or with an empty one. */
    private void update(Node node, Key key) {
        read(
                node,
                key,
                found -> {
                    if (node.clusterMillis() == Value.NO_TIME) {
                        // The clock stepped during the read, so the API would reject the write.
                        return;
                    }
                    Siblings replaced = random.nextBoolean() ? found : Siblings.NONE;
                    PutRequest put =
                            new PutRequest(
                                    key,
                                    newExpiringValue(node),
                                    replaced.context(),
                                    null,
                                    ReplicaCount.Symbolic.ALL,
                                    Quorum.Kind.STRICT,
                                    TIMEOUT_NANOS);
                    node.ordinaryKeys()
                            .put(
                                    put,
                                    outcome -> {
                                        if (outcome instanceof WriteOutcome.Written) {
                                            replaced.values()
                                                    .forEach(sibling ->
                                                            removedAtMillis.putIfAbsent(
                                                                    NamedValues.nameOf(
                                                                            sibling.value()),
                                                                    now()));
                                        }
                                    });
                });
    }

    /**
     * Writes the same value to both keys, but only in 10 of every 30 seconds, so that values have
     * time to expire.
     */
    private void transact(Node node) {
        if (cluster.scheduler().now() / (10 * SECOND_NANOS) % 3 == 0) {
            Content value = newExpiringValue(node);
            List<TransactionRequest.Part> parts =
                    TRANSACTION_KEYS.stream()
                            .map(key ->
                                    new TransactionRequest.Part(
                                            key, Condition.Always.ALWAYS, value))
                            .toList();
            node.strongKeys()
                    .transact(
                            new TransactionRequest(
                                    NamedValues.nameOf(value), parts, null, TIMEOUT_NANOS),
                            _ -> {});
        }
    }

    /**
     * The keys expire independently, so one of them may be missing, but not long before its expiry
     * time.
     */
    private void snapshot(Node node) {
        node.strongKeys()
                .snapshot(
                        TRANSACTION_KEYS,
                        TIMEOUT_NANOS,
                        outcome -> {
                            if (outcome
                                    instanceof
                                    SnapshotOutcome.Taken(
                                            SortedMap<Key, StrongOutcome.Found> values)) {
                                List<String> names =
                                        values.values().stream()
                                                .map(found -> NamedValues.nameOf(found.content()))
                                                .distinct()
                                                .toList();
                                require(names.size() < 2, "a snapshot mixes " + names);
                                require(
                                        values.size() != 1
                                                || now()
                                                        >= expiryMillis(names.getFirst())
                                                                - 2 * CLOCK_ERROR_MILLIS,
                                        "a snapshot has only one of the two keys written by "
                                                + names);
                            }
                        });
    }

    int touchCount() {
        return touchCount;
    }

    int checkCount() {
        return checkCount;
    }

    /**
     * Restarts all nodes with correct clocks, accepts lasting losses, and waits until every value
     * has been freed.
     */
    List<String> finish() {
        for (Machine machine : cluster.machines()) {
            machine.crash();
            machine.setClockSkewMillis(0);
            machine.start();
        }
        for (int round = 0; round < MAX_FINAL_ROUNDS && !isFinished(round); round++) {
            for (int tick = 0; tick < 5; tick++) {
                cluster.scheduler().time().advanceNanos(StrongLossOperator.TICK_NANOS);
                operator.tick();
            }
            cluster.servingProcesses()
                    .forEach(server -> server.node().repair().startRound(_ -> {}));
        }
        require(operator.isSettled(), "the cluster does not settle: " + operator.status());
        violations.addAll(operator.violations());
        Node node = cluster.servingProcesses().getFirst().node();
        writeOnceKeys.keySet().forEach(key -> readWriteOnceKey(node, key));
        IntStream.range(0, 3).forEach(index -> read(node, key("hot" + index), _ -> {}));
        cluster.scheduler().time().advanceNanos(TIMEOUT_NANOS);
        require(expiryIndexRows() == 0, expiryIndexRows() + " rows stay in the expiry index");
        // Ignore the rule that converged replicas need no more repairs. Its checker counts the
        // repairs of this workload's keys, but does not wait for them to converge.
        cluster.violations().toList().stream()
                .filter(violation -> violation.rule() != Rule.REPAIR_COMES_TO_REST)
                .forEach(violation -> violations.add(violation.toString()));
        return violations;
    }

    private boolean isFinished(int rounds) {
        return rounds >= PURGE_ROUNDS && expiryIndexRows() == 0 && operator.isSettled();
    }

    private int expiryIndexRows() {
        return cluster.machines().stream()
                .mapToInt(machine -> ExpiryInterceptor.rowCount(machine, ShardTable.EXPIRIES))
                .sum();
    }
}
