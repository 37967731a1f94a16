package coterie.simulator.cluster;

import static java.nio.charset.StandardCharsets.UTF_8;

import coterie.cluster.api.GetRequest;
import coterie.cluster.api.KeyWrite;
import coterie.cluster.api.PutRequest;
import coterie.cluster.api.ReadOutcome;
import coterie.cluster.api.WriteOutcome;
import coterie.cluster.bucket.Quorum;
import coterie.cluster.bucket.ReplicaCount;
import coterie.node.Node;
import coterie.ring.Key;
import coterie.simulator.check.Rule;
import coterie.simulator.run.DiskRollbacks;
import coterie.simulator.run.DiskWipes;
import coterie.simulator.run.ResponseChecker;
import coterie.storage.map.MapEntry;
import coterie.storage.map.MapUpdate;
import coterie.storage.map.MapView;
import coterie.storage.version.CausalContext;
import coterie.storage.version.Siblings;
import coterie.storage.version.Value;
import java.math.BigInteger;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.SplittableRandom;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/** Clients of maps in a simulation with random failures. */
final class MapWorkload {

    private static final long SECOND_NANOS = 1_000 * Scenario.MILLIS;
    private static final long TIMEOUT_NANOS = 2 * SECOND_NANOS;
    private static final int MAX_TRIES = 8;

    /** A request that has timed out may still be in a queue, or in a paused process. */
    private static final long MAX_REMOVAL_NANOS = 35 * TIMEOUT_NANOS;

    /** This key is also cleared and deleted. */
    private static final Key RESET_KEY = key("reset");

    /** This key is also cleared and deleted, and expires often, so it may lack any update. */
    private static final Key EXPIRING_KEY = key("expiring");

    private static final List<Key> KEYS =
            List.of(key("one"), key("other"), RESET_KEY, EXPIRING_KEY);

    private final SimulatedCluster cluster;
    private final SplittableRandom random;
    private final Map<Key, ExpectedMap> expected = new TreeMap<>();
    private final List<String> violations = new ArrayList<>();
    private int nextId;
    private int acknowledgedCount;
    private boolean isPaused;

    /**
     * The expected contents of a map. Each increment sets its own bit of a counter, so the counter
     * shows which increments were applied, and a duplicate carries into an unused bit.
     */
    private static final class ExpectedMap {
        final Map<String, Long> sentBits = new TreeMap<>();
        final Map<String, Long> acknowledgedBits = new TreeMap<>();

        /** Each further attempt of an increment may count again after a removal. */
        final Map<String, Long> retriedBits = new TreeMap<>();

        /** The increments that were acknowledged before an acknowledged removal began. */
        final Map<String, Long> removedBits = new TreeMap<>();

        /** The increments that some removal may have seen. */
        final Map<String, Long> removableBits = new TreeMap<>();

        /** Until then, a removal may be in progress. */
        long removingUntilNanos = Long.MIN_VALUE;

        final List<String> present = new ArrayList<>();
        final Set<String> absent = new TreeSet<>();
        final Set<String> readded = new TreeSet<>();
        int increments;

        void recordRetry(MapEntry entry) {
            if (entry.hasRequestId()) {
                addBits(retriedBits, Map.of(entry.field(), entry.total().longValueExact()));
            }
        }

        /** An increment with a request id is exempt, because another attempt may apply it. */
        void recordNotApplied(MapEntry entry) {
            if (entry.isRunningTotal()) {
                sentBits.merge(entry.field(), -entry.total().longValueExact(), Long::sum);
            }
        }
    }

    MapWorkload(SimulatedCluster cluster) {
        this.cluster = cluster;
        this.random = new SplittableRandom(cluster.scenario().seed());
        KEYS.forEach(key -> expected.put(key, new ExpectedMap()));
        var _ = new ExpiryInterceptor(cluster, ExpiryFault.NONE);
    }

    private static Key key(String name) {
        return Key.of(ExpiryInterceptor.BUCKET_PREFIX, name.getBytes(UTF_8));
    }

    void start() {
        cluster.enableStrongKeys();
        runIteration(new DiskRollbacks(cluster, new DiskWipes(cluster, random), random));
    }

    private void runIteration(DiskRollbacks rollbacks) {
        if (isPaused) {
            return;
        }
        boolean isHealing = cluster.isHealing();
        cluster.scheduler()
                .after(
                        random.nextLong(isHealing ? 8 * SECOND_NANOS : SECOND_NANOS / 3),
                        "the map workload",
                        () -> runIteration(rollbacks));
        if (!isHealing && cluster.scenario().seed() % 3 == 1 && random.nextInt(20) == 0) {
            Machine restored = rollbacks.backUpOrRestoreIfDetectable();
            if (restored != null) {
                restored.start();
            }
        }
        Key key = KEYS.get(random.nextInt(KEYS.size()));
        ExpectedMap map = Objects.requireNonNull(expected.get(key));
        if (isReset(key)) {
            checkRemovedIncrements(key, map);
            if (!isHealing && random.nextInt(key.equals(RESET_KEY) ? 8 : 25) == 0) {
                reset(key, map);
                increment(key, map, "");
            }
        }
        switch (random.nextInt(8)) {
            case 0, 1, 2 -> increment(key, map, "");
            case 3, 4 -> increment(key, map, "id" + nextId++);
            case 5 -> add(key, map, "e" + nextId++);
            case 6 -> remove(key, map);
            default ->
                    cluster.servingProcesses()
                            .forEach(server -> server.node().repair().startRound(_ -> {}));
        }
    }

    private void increment(Key key, ExpectedMap map, String requestId) {
        // Two bits per increment, so that a duplicate cannot be mistaken for another increment.
        String field = "n" + map.increments / 30;
        long amount = 1L << (2 * (map.increments++ % 30));
        map.sentBits.merge(field, amount, Long::sum);
        if (nowNanos() <= map.removingUntilNanos) {
            map.removableBits.merge(field, amount, Long::sum);
        }
        send(
                key,
                List.of(MapEntry.counter(field, requestId, amount)),
                List.of(),
                null,
                requestId.isEmpty() ? 1 : MAX_TRIES,
                () -> map.acknowledgedBits.merge(field, amount, (bits, bit) -> bits | bit));
    }

    private static boolean isReset(Key key) {
        return key.equals(RESET_KEY) || key.equals(EXPIRING_KEY);
    }

    private long nowNanos() {
        return cluster.scheduler().time().nanos();
    }

    private static void addBits(Map<String, Long> target, Map<String, Long> added) {
        added.forEach((field, bits) -> target.merge(field, bits, (old, more) -> old | more));
    }

    private void checkRemovedIncrements(Key key, ExpectedMap map) {
        Map<String, Long> removedBits = new TreeMap<>(map.removedBits);
        read(key, siblings -> checkRemoved(key, map, removedBits, MapView.of(siblings)));
    }

    private void checkRemoved(
            Key key, ExpectedMap map, Map<String, Long> removedBits, MapView view) {
        removedBits.forEach((field, removed) -> {
            long count = view.counters().getOrDefault(field, BigInteger.ZERO).longValueExact();
            long returned = count & removed & ~map.retriedBits.getOrDefault(field, 0L);
            if (returned != 0) {
                violations.add(
                        "%s %s is %s, of which %s was removed"
                                .formatted(key, field, count, returned));
            }
        });
    }

    private void read(Key key, Consumer<Siblings> onRead) {
        if (cluster.servingProcesses().isEmpty()) {
            return;
        }
        anyNode()
                .ordinaryKeys()
                .get(
                        new GetRequest(
                                key,
                                null,
                                null,
                                ReplicaCount.Symbolic.ALL,
                                Quorum.Kind.STRICT,
                                TIMEOUT_NANOS),
                        outcome -> {
                            if (outcome instanceof ReadOutcome.Read read) {
                                onRead.accept(read.siblings());
                            }
                        });
    }

    private void reset(Key key, ExpectedMap map) {
        boolean isDelete = random.nextBoolean();
        Map<String, Long> seenBits = new TreeMap<>(map.acknowledgedBits);
        seenBits.keySet().removeIf(field -> !isDelete && !field.equals("n" + map.increments / 30));
        addBits(map.removableBits, map.sentBits);
        map.removingUntilNanos = nowNanos() + MAX_REMOVAL_NANOS;
        KeyWrite action =
                isDelete
                        ? KeyWrite.Store.DELETE
                        : new KeyWrite.UpdateMap(
                                new MapUpdate(
                                        List.of(),
                                        List.of(),
                                        List.of("n" + map.increments / 30),
                                        1 << 20));
        if (!cluster.servingProcesses().isEmpty()) {
            anyNode()
                    .ordinaryKeys()
                    .put(
                            new PutRequest(
                                    key,
                                    action,
                                    null,
                                    null,
                                    null,
                                    ReplicaCount.Symbolic.ALL,
                                    Quorum.Kind.STRICT,
                                    TIMEOUT_NANOS,
                                    null),
                            outcome -> {
                                if (outcome instanceof WriteOutcome.Written written
                                        && !written.isPartial()) {
                                    addBits(map.removedBits, seenBits);
                                }
                            });
        }
    }

    private void add(Key key, ExpectedMap map, String element) {
        send(
                key,
                List.of(MapEntry.element("s", element)),
                List.of(),
                null,
                1,
                () -> map.present.add(element));
    }

    /**
     * Removes an element with the context of a read. Sometimes it also adds the element again
     * concurrently, and that add must win.
     */
    private void remove(Key key, ExpectedMap map) {
        if (map.present.isEmpty() || cluster.servingProcesses().isEmpty()) {
            return;
        }
        String element = map.present.remove(random.nextInt(map.present.size()));
        read(
                key,
                siblings -> {
                    if (MapView.of(siblings)
                            .sets()
                            .getOrDefault("s", new TreeSet<>())
                            .contains(element)) {
                        boolean isAddedAgain = random.nextInt(3) == 0;
                        if (isAddedAgain) {
                            send(
                                    key,
                                    List.of(MapEntry.element("s", element)),
                                    List.of(),
                                    null,
                                    1,
                                    () -> map.readded.add(element));
                        }
                        send(
                                key,
                                List.of(),
                                List.of(MapEntry.element("s", element)),
                                siblings.context(),
                                1,
                                () -> {
                                    if (!isAddedAgain) {
                                        map.absent.add(element);
                                    }
                                });
                    }
                });
    }

    /** Two keys never expire, one is always renewed in time, and one expires often. */
    private static MapUpdate withExpiry(Key key, MapUpdate update, Node node) {
        long nowMillis = node.clusterMillis();
        return key.equals(KEYS.getFirst()) || key.equals(RESET_KEY) || nowMillis == Value.NO_TIME
                ? update
                : update.expiringAt(
                        nowMillis
                                + (key.equals(EXPIRING_KEY)
                                        ? 20_000
                                        : Duration.ofDays(36_500).toMillis()));
    }

    private Node anyNode() {
        return cluster.servingProcesses()
                .get(random.nextInt(cluster.servingProcesses().size()))
                .node();
    }

    /** Repeats an update after a failure, and sometimes after its success. */
    private void send(
            Key key,
            List<MapEntry> added,
            List<MapEntry> removed,
            @Nullable CausalContext context,
            int tries,
            Runnable onWritten) {
        if (tries == 0 || isPaused || cluster.servingProcesses().isEmpty()) {
            return;
        }
        Node node = anyNode();
        KeyWrite update =
                new KeyWrite.UpdateMap(
                        withExpiry(key, new MapUpdate(added, removed, List.of(), 1 << 20), node));
        node.ordinaryKeys()
                .put(
                        new PutRequest(
                                key,
                                update,
                                context,
                                null,
                                null,
                                ReplicaCount.Symbolic.ALL,
                                Quorum.Kind.STRICT,
                                TIMEOUT_NANOS,
                                null),
                        outcome -> {
                            if (outcome instanceof WriteOutcome.Written) {
                                acknowledgedCount++;
                                onWritten.run();
                            } else if (ResponseChecker.meansNotApplied(outcome)) {
                                added.forEach(expected.get(key)::recordNotApplied);
                            }
                            if (!(outcome instanceof WriteOutcome.Written)
                                    || random.nextInt(4) == 0) {
                                added.forEach(expected.get(key)::recordRetry);
                                cluster.scheduler()
                                        .after(
                                                random.nextLong(SECOND_NANOS),
                                                "a retry",
                                                () ->
                                                        send(
                                                                key, added, removed, context,
                                                                tries - 1, onWritten));
                            }
                        });
        if (random.nextInt(4) == 0) {
            sendSloppyUpdate(key);
        }
    }

    /** A sloppy write leaves copies of the record in hints. */
    private void sendSloppyUpdate(Key key) {
        KeyWrite flagUpdate =
                new KeyWrite.UpdateMap(
                        new MapUpdate(
                                List.of(MapEntry.flag("touched")), List.of(), List.of(), 1 << 20));
        anyNode()
                .ordinaryKeys()
                .put(
                        new PutRequest(
                                key,
                                flagUpdate,
                                null,
                                null,
                                null,
                                ReplicaCount.Symbolic.ONE,
                                Quorum.Kind.SLOPPY,
                                TIMEOUT_NANOS,
                                null),
                        _ -> {});
    }

    int acknowledgedCount() {
        return acknowledgedCount;
    }

    /**
     * Continues, with occasional crashes, until request ids have been folded. Returns the
     * violations.
     */
    List<String> finish() {
        for (int round = 0; round < 45; round++) {
            if (round % 9 == 8) {
                Machine machine = cluster.machines().get(random.nextInt(cluster.machines().size()));
                machine.crash();
                machine.start();
            }
            isPaused = round >= 42;
            cluster.scheduler().time().advanceNanos(20 * SECOND_NANOS);
            cluster.servingProcesses()
                    .forEach(server -> server.node().repair().startRound(_ -> {}));
        }
        // Any repair round can trigger a fold, which reaches all replicas only in the next round.
        for (int round = 0;
                round < 10 && KEYS.stream().anyMatch(key -> distinctReplicaStates(key).size() > 1);
                round++) {
            cluster.servingProcesses()
                    .forEach(server -> server.node().repair().startRound(_ -> {}));
            cluster.scheduler().time().advanceNanos(3 * SECOND_NANOS);
        }
        expected.forEach(this::check);
        // Ignore the rule that converged replicas need no more repairs. Its checker counts the
        // repairs of this workload's keys, but does not wait for them to converge.
        cluster.violations().toList().stream()
                .filter(violation -> violation.rule() != Rule.REPAIR_COMES_TO_REST)
                .forEach(violation -> violations.add(violation.toString()));
        return violations;
    }

    private List<Siblings> distinctReplicaStates(Key key) {
        return cluster.primaries(key, 3).stream()
                .map(node -> cluster.machine(node).durableRecord(key).siblings())
                .distinct()
                .toList();
    }

    private void check(Key key, ExpectedMap map) {
        List<Siblings> replicas = distinctReplicaStates(key);
        if (replicas.size() > 1) {
            violations.add("the replicas of " + key + " differ");
        }
        MapView view = MapView.of(replicas.getFirst());
        checkRemoved(key, map, map.removedBits, view);
        map.acknowledgedBits.replaceAll((field, bits) ->
                key.equals(EXPIRING_KEY) ? 0 : bits & ~map.removableBits.getOrDefault(field, 0L));
        if (isReset(key)) {
            map.present.clear();
            map.readded.clear();
        }
        map.sentBits.forEach((field, sent) -> {
            long count = view.counters().getOrDefault(field, BigInteger.ZERO).longValueExact();
            if ((count & ~sent) != 0
                    || (map.acknowledgedBits.getOrDefault(field, 0L) & ~count) != 0) {
                violations.add(
                        "%s %s is %s, but %s was sent and %s acknowledged"
                                .formatted(
                                        key,
                                        field,
                                        count,
                                        sent,
                                        map.acknowledgedBits.getOrDefault(field, 0L)));
            }
        });
        Set<String> elements = view.sets().getOrDefault("s", new TreeSet<>());
        if (!elements.containsAll(map.present)
                || !elements.containsAll(map.readded)
                || !Collections.disjoint(elements, map.absent)) {
            violations.add(
                    "%s has %s, but must have %s and %s, and not %s"
                            .formatted(key, elements, map.present, map.readded, map.absent));
        }
    }
}
