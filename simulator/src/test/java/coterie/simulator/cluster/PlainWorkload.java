package coterie.simulator.cluster;

import static java.nio.charset.StandardCharsets.UTF_8;

import coterie.replication.Node;
import coterie.replication.api.BucketProperties;
import coterie.replication.api.GetRequest;
import coterie.replication.api.KeyWrite;
import coterie.replication.api.ListOutcome;
import coterie.replication.api.ListRequest;
import coterie.replication.api.PutRequest;
import coterie.replication.api.ReadOutcome;
import coterie.replication.api.ReplicaCount;
import coterie.replication.api.WriteOutcome;
import coterie.replication.membership.metadata.Command;
import coterie.replication.quorum.PrefixDelete;
import coterie.ring.Key;
import coterie.storage.version.Content;
import coterie.storage.version.Sibling;
import coterie.storage.version.Value;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.SplittableRandom;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.function.BiConsumer;
import java.util.function.Consumer;
import java.util.function.Function;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * A client that sends no context and no quorum, changes nodes with each request, and compares the
 * responses with a map, while one node at a time restarts.
 *
 * <p>A write that failed or was partial may take effect at any later time, so its key is abandoned.
 */
final class PlainWorkload {
    static final int STEPS = 1_000;

    private static final String BUCKET = ExpiryInterceptor.BUCKET_PREFIX;
    private static final int KEYS = 24;
    private static final int BURST_STEPS = 50;
    private static final int PAGE_KEYS = 10;
    private static final int DELETE_PAGE_KEYS = 3;
    private static final long TIMEOUT_NANOS = 5_000 * Scenario.MILLIS;
    private static final long DAY_MILLIS = 86_400_000;

    /** A bug that the client plants by sending equivalent requests. */
    enum Fault {
        NONE,
        DELETES_WHAT_ONE_REPLICA_HAS,
        LISTS_ONE_REPLICA,
        PREFIX_DELETE_READS_ONE_REPLICA,
        TOUCH_REWRITES_VALUE
    }

    private final SimulatedCluster cluster;
    private final SplittableRandom random;
    private final Fault fault;
    private final boolean isLastWriteWins;

    /** For each key in use, the possible expiry times of each value, by the value's name. */
    private final Map<Key, Map<String, Set<Long>>> model = new TreeMap<>();

    private final List<String> violations = new ArrayList<>();
    private final List<String> history = new ArrayList<>();
    private int burstStepsLeft;
    private int keyIndex;
    private int nameCount;
    private int requestCount;
    private int checkCount;

    PlainWorkload(long seed, Fault fault) {
        this.random = new SplittableRandom(seed);
        this.fault = fault;
        this.isLastWriteWins = seed % 2 == 0;
        this.cluster =
                new SimulatedCluster(
                        scenario(seed),
                        new TracedScheduler(new TraceHash((_, _, _) -> {})),
                        random.split(),
                        NodeObserver.NONE);
        var _ = new ExpiryInterceptor(cluster, ExpiryFault.NONE);
    }

    /** Three to five nodes. Half of the runs have neither hints nor periodic repair. */
    private static Scenario scenario(long seed) {
        Scenario base = Scenario.of(seed, 3 + (int) (seed % 3), 0, PlantedFault.NONE);
        Scenario quiet = Scenario.forScript(seed, 0, 0, PlantedFault.NONE);
        // Where fallbacks exist, sloppy quorums overlap only while the primaries respond promptly.
        Scenario.NetworkFaults network =
                base.nodes().size() == 3
                        ? quiet.networkFaults()
                        : new Scenario.NetworkFaults(
                                quiet.networkFaults().delayNanos(), 0, 0, 0, 0);
        return new Scenario(
                seed,
                base.ring(),
                base.shards(),
                base.keys(),
                0,
                0,
                0,
                quiet.maxRequestsInFlight(),
                quiet.maxSiblings(),
                network,
                quiet.nodeFailures(),
                quiet.latency(),
                seed % 4 < 2 ? Scenario.RepairConfig.WITHOUT_HINTS : base.repairConfig(),
                quiet.churn(),
                quiet.fault());
    }

    /** Runs until the first violation, and returns it with the history of its key. */
    List<String> run() {
        cluster.machines().forEach(Machine::start);
        cluster.enableStrongKeys();
        advanceMillis(20_000);
        if (isLastWriteWins) {
            BucketProperties defaults = BucketProperties.DEFAULT;
            Command set =
                    new Command.SetBucket(
                            BUCKET,
                            new BucketProperties(
                                    defaults.n(),
                                    defaults.r(),
                                    defaults.w(),
                                    defaults.kind(),
                                    BucketProperties.Conflict.LAST_WRITE_WINS));
            cluster.processes().getFirst().node().propose(set, TIMEOUT_NANOS, _ -> {});
            advanceMillis(10_000);
        }
        restartNextNode();
        for (int step = 0; step < STEPS && violations.isEmpty(); step++) {
            step();
            // A node that has just started is stale only until it has received its hints.
            advanceMillis(burstStepsLeft-- > 0 ? 0 : random.nextLong(40));
        }
        cluster.violations().toList().forEach(violation -> violations.add(violation.toString()));
        return violations;
    }

    int checkCount() {
        return checkCount;
    }

    private List<SimulatedProcess> readyProcesses() {
        return cluster.processes().stream().filter(process -> process.node().isVerified()).toList();
    }

    private void restartNextNode() {
        if (readyProcesses().size() < cluster.machines().size()) {
            after(100, this::restartNextNode);
            return;
        }
        Machine machine = cluster.machines().get(random.nextInt(cluster.machines().size()));
        record("node " + machine.id() + " crashes");
        machine.crash();
        after(
                random.nextLong(100, 4_000),
                () -> {
                    record("node " + machine.id() + " starts");
                    machine.start();
                    burstStepsLeft = BURST_STEPS;
                    after(random.nextLong(200, 2_000), this::restartNextNode);
                });
    }

    private void step() {
        while (model.size() < KEYS) {
            model.put(Key.of(BUCKET, ("k" + nameCount++).getBytes(UTF_8)), new TreeMap<>());
        }
        // Staying with a key lets a request overtake the replication of the previous write.
        keyIndex = random.nextBoolean() ? keyIndex : random.nextInt(KEYS);
        Key key = List.copyOf(model.keySet()).get(keyIndex);
        switch (random.nextInt(10)) {
            case 0 -> put(key, false);
            case 1, 2 -> put(key, true);
            case 3 -> delete(key);
            case 4 -> touch(key);
            case 5 -> raceWithTouch(key);
            case 6 -> {
                if (random.nextInt(3) == 0) {
                    deletePrefixOf(key);
                }
                list();
            }
            default -> read(key);
        }
    }

    private Map<String, Set<Long>> values(Key key) {
        return Objects.requireNonNull(model.get(key));
    }

    private void put(Key key, boolean overwrites) {
        String name = "v" + nameCount++;
        PutRequest put = request(key, new KeyWrite.Store(NamedValues.create(name, 0)));
        Object outcome =
                send(
                                (overwrites ? "overwrite " : "put ") + key + " " + name,
                                (node, listener) ->
                                        node.ordinaryKeys()
                                                .put(
                                                        put.withOverwrite(overwrites),
                                                        listener::accept))
                        .get();
        if (confirmOrAbandon(key, outcome)) {
            if (overwrites || isLastWriteWins) {
                values(key).clear();
            }
            values(key).put(name, Set.of(Value.NEVER));
        }
    }

    private void delete(Key key) {
        Object outcome =
                send(
                                "delete " + key,
                                (node, listener) -> {
                                    PutRequest delete = request(key, KeyWrite.Store.DELETE);
                                    if (fault == Fault.DELETES_WHAT_ONE_REPLICA_HAS) {
                                        readThenPut(
                                                node,
                                                key,
                                                ReplicaCount.Symbolic.ONE,
                                                _ -> KeyWrite.Store.DELETE,
                                                listener);
                                    } else {
                                        node.ordinaryKeys().put(delete, listener::accept);
                                    }
                                })
                        .get();
        if (confirmOrAbandon(key, outcome)) {
            values(key).clear();
        }
    }

    /** Later listings and reads check the keys both inside and outside the prefix. */
    private void deletePrefixOf(Key sample) {
        byte[] prefix = Arrays.copyOf(sample.bytes(), 2);
        List<Key> matching =
                model.keySet().stream()
                        .filter(key -> Arrays.equals(Arrays.copyOf(key.bytes(), 2), prefix))
                        .toList();
        matching.forEach(key -> record("delete " + key + " by prefix"));
        ReplicaCount r =
                fault == Fault.PREFIX_DELETE_READS_ONE_REPLICA ? ReplicaCount.Symbolic.ONE : null;
        byte[] after = null;
        do {
            ListRequest request =
                    new ListRequest(
                            BUCKET, prefix, after, DELETE_PAGE_KEYS, r, null, TIMEOUT_NANOS);
            Object outcome =
                    send("prefix delete", (node, listener) -> deletePage(node, request, listener))
                            .get();
            if (!(outcome instanceof ListOutcome.Listed page) || page.isPartial()) {
                matching.forEach(model::remove);
                return;
            }
            after = page.next();
        } while (after != null);
        matching.forEach(key -> values(key).clear());
    }

    /** The first outcome is the page, unless a key's delete has failed or was partial. */
    private void deletePage(Node node, ListRequest request, Consumer<Object> listener) {
        PrefixDelete delete =
                new PrefixDelete.Ordinary(
                        node.ordinaryKeys(), node, cluster.scheduler()::now, request, null);
        delete.list(listed -> {
            if (!(listed instanceof ListOutcome.Listed page) || page.keys().isEmpty()) {
                listener.accept(listed);
                return;
            }
            int[] remaining = {page.keys().size()};
            Consumer<PrefixDelete.Outcome> onKey =
                    outcome -> {
                        if (!(outcome instanceof PrefixDelete.Done done)
                                || done.coverage().isPartial()) {
                            listener.accept(outcome);
                        } else if (--remaining[0] == 0) {
                            listener.accept(page);
                        }
                    };
            for (byte[] name : page.keys()) {
                delete.delete(Key.of(BUCKET, name), page.coverage(), TIMEOUT_NANOS, onKey);
            }
        });
    }

    /** Earlier or later than the current expiry, but never within the run. */
    private long drawExpiry() {
        return cluster.scheduler().time().wallMillis()
                + random.nextLong(DAY_MILLIS, 2 * DAY_MILLIS);
    }

    private Supplier<Object> sendTouch(Key key, long expiry) {
        return send(
                "touch " + key + " " + expiry,
                (node, listener) -> {
                    if (fault == Fault.TOUCH_REWRITES_VALUE) {
                        readThenPut(
                                node,
                                key,
                                null,
                                found ->
                                        found.size() == 1
                                                        && found.getFirst().value()
                                                                instanceof Content content
                                                ? new KeyWrite.Store(content.expiringAt(expiry))
                                                : null,
                                listener);
                    } else {
                        node.ordinaryKeys()
                                .put(request(key, new KeyWrite.Touch(expiry)), listener::accept);
                    }
                });
    }

    private void touch(Key key) {
        long expiry = drawExpiry();
        Object outcome = sendTouch(key, expiry).get();
        if (outcome instanceof WriteOutcome.NotTouched(ReadOutcome.Read read)) {
            compare(key, read);
            require(
                    read.siblings().isAbsent() || read.siblings().values().size() > 1,
                    key,
                    "was not touched");
        } else if (confirmOrAbandon(key, outcome)) {
            require(values(key).size() == 1, key, "was touched");
            values(key).replaceAll((_, _) -> Set.of(expiry));
        }
    }

    /** In either order, the other request decides the value. */
    private void raceWithTouch(Key key) {
        long expiry = drawExpiry();
        Supplier<Object> touch = sendTouch(key, expiry);
        advanceMillis(random.nextLong(5));
        if (random.nextBoolean()) {
            put(key, true);
        } else {
            delete(key);
        }
        Object outcome = touch.get();
        if (!(outcome instanceof WriteOutcome.NotTouched) && confirmOrAbandon(key, outcome)) {
            values(key).replaceAll((_, _) -> Set.of(Value.NEVER, expiry));
        }
    }

    private void read(Key key) {
        GetRequest get = new GetRequest(key, null, null, null, null, TIMEOUT_NANOS);
        if (send("read " + key, (node, listener) -> node.ordinaryKeys().get(get, listener::accept))
                        .get()
                instanceof ReadOutcome.Read read) {
            compare(key, read);
        }
    }

    private void compare(Key key, ReadOutcome.Read read) {
        List<Value> found =
                read.siblings().values().stream()
                        .map(Sibling::value)
                        .filter(Content.class::isInstance)
                        .toList();
        require(
                found.size() == values(key).size()
                        && found.stream()
                                .allMatch(value ->
                                        values(key)
                                                .getOrDefault(NamedValues.nameOf(value), Set.of())
                                                .contains(value.expiresAtMillis())),
                key,
                "was read wrongly");
    }

    private void list() {
        ReplicaCount r = fault == Fault.LISTS_ONE_REPLICA ? ReplicaCount.Symbolic.ONE : null;
        Set<Key> listed = new TreeSet<>();
        byte[] after = null;
        do {
            ListRequest list =
                    new ListRequest(BUCKET, new byte[0], after, PAGE_KEYS, r, null, TIMEOUT_NANOS);
            Object outcome =
                    send(
                                    "list",
                                    (node, listener) ->
                                            node.ordinaryKeys().list(list, listener::accept))
                            .get();
            if (!(outcome instanceof ListOutcome.Listed page) || page.isPartial()) {
                return;
            }
            page.keys().forEach(name -> listed.add(Key.of(BUCKET, name)));
            after = page.next();
        } while (after != null);
        checkCount++;
        model.forEach((key, values) -> {
            if (listed.contains(key) == values.isEmpty()) {
                report(key, values.isEmpty() ? "was listed" : "was not listed");
            }
        });
    }

    /** Returns whether the write took effect on a key that is still in use. */
    private boolean confirmOrAbandon(Key key, Object outcome) {
        if (outcome instanceof WriteOutcome.Rejected) {
            report(key, "rejected a write");
        }
        if (!(outcome instanceof WriteOutcome.Written written) || written.isPartial()) {
            model.remove(key);
        }
        return model.containsKey(key);
    }

    private static PutRequest request(Key key, KeyWrite action) {
        return new PutRequest(key, action, null, null, null, null, null, TIMEOUT_NANOS, null);
    }

    /** Plants a fault. Nothing is written if {@code decide} returns null. */
    private static void readThenPut(
            Node node,
            Key key,
            @Nullable ReplicaCount r,
            Function<List<Sibling>, @Nullable KeyWrite> decide,
            Consumer<Object> listener) {
        node.ordinaryKeys()
                .get(
                        new GetRequest(key, null, null, r, null, TIMEOUT_NANOS),
                        outcome -> {
                            if (!(outcome instanceof ReadOutcome.Read read)) {
                                listener.accept(outcome);
                                return;
                            }
                            KeyWrite action = decide.apply(read.siblings().values());
                            if (action != null) {
                                node.ordinaryKeys()
                                        .put(
                                                request(key, action)
                                                        .withContext(
                                                                read.siblings().context(),
                                                                read.latestWriteMillis()),
                                                listener::accept);
                            } else {
                                listener.accept(new WriteOutcome.NotTouched(read));
                            }
                        });
    }

    /** Sends a request to the next node that is ready. The supplier waits for the outcome. */
    private Supplier<Object> send(String description, BiConsumer<Node, Consumer<Object>> request) {
        List<SimulatedProcess> ready = readyProcesses();
        SimulatedProcess process = ready.get(requestCount++ % ready.size());
        List<Object> outcomes = new ArrayList<>();
        long deadlineNanos = cluster.scheduler().now() + 2 * TIMEOUT_NANOS;
        request.accept(process.node(), outcomes::add);
        return () -> {
            while (outcomes.isEmpty() && process.isAlive()) {
                if (cluster.scheduler().now() > deadlineNanos) {
                    throw new AssertionError("no response to " + description);
                }
                advanceMillis(1);
            }
            Object outcome = outcomes.isEmpty() ? "no response" : outcomes.getFirst();
            record(description + " through " + process.self() + ": " + describe(outcome));
            return outcome;
        };
    }

    private static String describe(Object outcome) {
        return switch (outcome) {
            case WriteOutcome.Written written -> "written to " + written.receipt().replicas();
            case WriteOutcome.NotTouched(ReadOutcome.Read read) -> describe(read);
            case ReadOutcome.Read read ->
                    read.siblings().values().stream()
                                    .map(Sibling::value)
                                    .map(value ->
                                            NamedValues.nameOf(value)
                                                    + (value.hasExpiry()
                                                            ? " until " + value.expiresAtMillis()
                                                            : ""))
                                    .toList()
                            + " from "
                            + read.receipt().replicas();
            default -> outcome.toString();
        };
    }

    private void require(boolean condition, Key key, String problem) {
        checkCount++;
        if (!condition) {
            report(key, problem);
        }
    }

    private void report(Key key, String problem) {
        List<String> events =
                history.stream()
                        .filter(line -> line.contains(" node ") || line.contains(key + " "))
                        .toList();
        violations.add(
                "seed %s at %s ms: %s on %s %s, and should hold %s%n  %s%n"
                        .formatted(
                                cluster.scenario().seed(),
                                cluster.scheduler().now() / Scenario.MILLIS,
                                key,
                                cluster.primaries(key, BucketProperties.DEFAULT.n()),
                                problem,
                                model.get(key),
                                String.join("\n  ", events)));
    }

    private void record(String event) {
        history.add(cluster.scheduler().now() / Scenario.MILLIS + " ms: " + event);
    }

    private void after(long millis, Runnable task) {
        cluster.scheduler().after(millis * Scenario.MILLIS, "a rolling restart", task);
    }

    private void advanceMillis(long millis) {
        cluster.scheduler().time().advanceMillis(millis);
    }
}
