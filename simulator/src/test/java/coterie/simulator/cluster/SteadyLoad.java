package coterie.simulator.cluster;

import static java.nio.charset.StandardCharsets.UTF_8;

import coterie.cluster.api.Failure;
import coterie.cluster.api.GetRequest;
import coterie.cluster.api.KeyValueStore;
import coterie.cluster.api.KeyWrite;
import coterie.cluster.api.ListOutcome;
import coterie.cluster.api.ListRequest;
import coterie.cluster.api.PutRequest;
import coterie.cluster.api.RangeOutcome;
import coterie.cluster.api.RangeRequest;
import coterie.cluster.api.ReadOutcome;
import coterie.cluster.api.StrongKeys;
import coterie.cluster.api.StrongOutcome;
import coterie.cluster.api.StrongRequest;
import coterie.cluster.api.WriteOutcome;
import coterie.cluster.bucket.Quorum;
import coterie.cluster.bucket.ReplicaCount;
import coterie.cluster.register.Condition;
import coterie.node.Node;
import coterie.ring.Key;
import coterie.ring.NodeId;
import coterie.simulator.check.NamedValues;
import coterie.storage.map.MapEntry;
import coterie.storage.map.MapUpdate;
import coterie.storage.scan.KeyRange;
import coterie.storage.version.Content;
import coterie.storage.version.Tombstone;
import coterie.storage.version.Value;
import java.util.ArrayList;
import java.util.EnumSet;
import java.util.List;
import java.util.SplittableRandom;
import java.util.function.Consumer;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * Sends every type of request at a fixed rate, without retries, and records what each took. It does
 * not wait for responses, so a stall delays as many requests as it would in production.
 */
final class SteadyLoad {

    static final long TIMEOUT_NANOS = 5_000 * Scenario.MILLIS;

    private static final long INTERVAL_NANOS = 1_000 * Scenario.MILLIS / 480;

    /** Few enough that reads often meet a replica that has missed a write. */
    private static final int KEYS = 300;

    private static final int PAGE_KEYS = 5;
    static final String BUCKET = "load";
    private static final Content VALUE = NamedValues.create("value", 0);
    private static final List<Type> TYPES = List.copyOf(EnumSet.range(Type.GET, Type.STRONG_RANGE));
    private static final List<Quorum.Kind> KINDS =
            List.of(Quorum.Kind.SLOPPY, Quorum.Kind.STRICT, Quorum.Kind.SESSION);

    enum Type {
        GET,
        PUT,
        DELETE,
        MAP_ADD,
        MAP_REMOVE,
        LIST,
        RANGE,
        STRONG_GET,
        STRONG_PUT,
        STRONG_PUT_WITH_ID,
        STRONG_DELETE,
        STRONG_LIST,
        STRONG_RANGE,
        // The rest are sent only on demand.
        /** The read of an absent key with which a client begins a write. */
        OVERLAPPING_GET,
        OVERWRITE,
        TOUCH,
        INCREMENT,
        RESTORE,
        /** A put with W = 1. */
        PUT_TO_ONE;

        boolean isOrdinaryWrite() {
            return switch (this) {
                case PUT,
                        DELETE,
                        MAP_ADD,
                        MAP_REMOVE,
                        OVERWRITE,
                        TOUCH,
                        INCREMENT,
                        RESTORE,
                        PUT_TO_ONE ->
                        true;
                default -> false;
            };
        }

        boolean isStrongWrite() {
            return this == STRONG_PUT || this == STRONG_PUT_WITH_ID || this == STRONG_DELETE;
        }

        /** Whether a second coordinator could apply the request a second time. */
        boolean isUnsafeToResend() {
            return isOrdinaryWrite() || (isStrongWrite() && this != STRONG_PUT_WITH_ID);
        }

        /** The kinds of quorum that are worth telling apart. */
        List<Quorum.Kind> kinds() {
            return this == GET || (isOrdinaryWrite() && this != PUT_TO_ONE)
                    ? KINDS
                    : List.of(Quorum.Kind.SLOPPY);
        }
    }

    /**
     * @param kind has no effect on strong keys
     */
    record Request(Type type, Quorum.Kind kind, Key key, NodeId through, long sentNanos) {

        Request withType(Type other) {
            return new Request(other, kind, key, through, sentNanos);
        }
    }

    /**
     * @param outcome null if there was no response
     */
    record Sample(Request request, long endedNanos, @Nullable Object outcome) {

        long latencyNanos() {
            return endedNanos - request.sentNanos();
        }

        boolean hasSucceeded() {
            return switch (outcome) {
                case WriteOutcome.Written written -> !written.isPartial();
                case ListOutcome.Listed listed -> !listed.isPartial();
                case RangeOutcome.Page page -> !page.coverage().isPartial();
                case ReadOutcome.Read _,
                        StrongOutcome.Found _,
                        StrongOutcome.Absent _,
                        StrongOutcome.Changed _ ->
                        true;
                case null, default -> false;
            };
        }
    }

    private final SimulatedCluster cluster;
    private final SplittableRandom random;
    private final Supplier<List<SimulatedProcess>> readyProcesses;
    private final List<Sample> samples = new ArrayList<>();
    private final List<String> failedPreparations = new ArrayList<>();
    private boolean isStopped;

    SteadyLoad(
            SimulatedCluster cluster,
            SplittableRandom random,
            Supplier<List<SimulatedProcess>> readyProcesses) {
        this.cluster = cluster;
        this.random = random;
        this.readyProcesses = readyProcesses;
    }

    void start() {
        cluster.scheduler()
                .after(
                        INTERVAL_NANOS,
                        "steady load",
                        () -> {
                            if (!isStopped) {
                                sendNext();
                                start();
                            }
                        });
    }

    /**
     * Stops sending, waits until every request has timed out at the latest, and returns them all.
     */
    List<Sample> finish() {
        isStopped = true;
        cluster.scheduler().time().advanceNanos(TIMEOUT_NANOS);
        return samples;
    }

    long strongWriteCount() {
        return samples.stream().filter(sample -> sample.request().type().isStrongWrite()).count();
    }

    private void sendNext() {
        Node node = pick(readyProcesses.get()).node();
        Type type = pick(TYPES);
        if (type == Type.LIST || type == Type.STRONG_LIST) {
            // A listing scans every partition, so more of them would dominate the run's CPU time.
            type = random.nextInt(3) == 0 ? type : Type.PUT;
        }
        String prefix = type == Type.MAP_ADD || type == Type.MAP_REMOVE ? "m" : "k";
        Key key = Key.of(BUCKET, (prefix + random.nextInt(KEYS)).getBytes(UTF_8));
        Request request =
                new Request(type, pick(KINDS), key, node.self(), cluster.scheduler().now());
        int index = samples.size();
        samples.add(new Sample(request, request.sentNanos() + TIMEOUT_NANOS, null));
        send(
                request,
                outcome ->
                        samples.set(
                                index, new Sample(request, cluster.scheduler().now(), outcome)));
    }

    /** The first use of strong keys sets their replica count, which every node has to learn. */
    void initializeStrongKeys() {
        Key key = Key.of(BUCKET, "first".getBytes(UTF_8));
        for (NodeId node : cluster.nodes()) {
            sendPreparation(new Request(Type.STRONG_GET, Quorum.Kind.STRICT, key, node, 0));
        }
        cluster.scheduler().time().advanceNanos(TIMEOUT_NANOS);
    }

    /** Writes the value that the request will read, replace or remove, if there is one. */
    void prepare(Request request) {
        switch (request.type()) {
            case GET, DELETE, OVERWRITE, TOUCH, RANGE ->
                    sendPreparation(request.withType(Type.PUT));
            case MAP_REMOVE -> sendPreparation(request.withType(Type.MAP_ADD));
            case STRONG_GET, STRONG_DELETE, STRONG_RANGE ->
                    sendPreparation(request.withType(Type.STRONG_PUT));
            default -> {}
        }
    }

    List<String> failedPreparations() {
        return failedPreparations;
    }

    private void sendPreparation(Request request) {
        send(
                request,
                outcome -> {
                    if (outcome instanceof Failure) {
                        failedPreparations.add(request + ": " + outcome);
                    }
                });
    }

    void send(Request request, Consumer<Object> listener) {
        Node node = cluster.machine(request.through()).process().node();
        KeyValueStore ordinary = node.ordinaryKeys();
        StrongKeys strong = node.strongKeys();
        Key key = request.key();
        List<MapEntry> element = List.of(MapEntry.element("s", "e"));
        switch (request.type()) {
            case GET -> ordinary.get(read(request), listener::accept);
            case OVERLAPPING_GET -> ordinary.get(read(request).overlapping(), listener::accept);
            case OVERWRITE ->
                    ordinary.put(
                            write(request, new KeyWrite.Store(VALUE)).withOverwrite(true),
                            listener::accept);
            case TOUCH -> {
                long expiresAtMillis = cluster.scheduler().time().wallMillis() + 3_600_000;
                ordinary.put(write(request, new KeyWrite.Touch(expiresAtMillis)), listener::accept);
            }
            case INCREMENT ->
                    ordinary.put(
                            update(request, List.of(MapEntry.counter("n", "", 1)), List.of()),
                            listener::accept);
            case RESTORE ->
                    ordinary.put(
                            write(request, new KeyWrite.Restore(List.of(VALUE), Value.NEVER)),
                            listener::accept);
            case PUT, PUT_TO_ONE ->
                    ordinary.put(write(request, new KeyWrite.Store(VALUE)), listener::accept);
            case DELETE -> ordinary.put(write(request, KeyWrite.Store.DELETE), listener::accept);
            case MAP_ADD -> ordinary.put(update(request, element, List.of()), listener::accept);
            case MAP_REMOVE -> ordinary.put(update(request, List.of(), element), listener::accept);
            case LIST -> ordinary.list(listingAfter(key), listener::accept);
            case RANGE -> ordinary.range(rangeFrom(key), listener::accept);
            case STRONG_GET ->
                    strong.execute(
                            new StrongRequest(key, StrongRequest.Read.READ, null, TIMEOUT_NANOS),
                            listener::accept);
            case STRONG_PUT -> strong.execute(change(key, VALUE, null), listener::accept);
            case STRONG_PUT_WITH_ID ->
                    strong.execute(change(key, VALUE, "id" + samples.size()), listener::accept);
            case STRONG_DELETE ->
                    strong.execute(change(key, Tombstone.TOMBSTONE, null), listener::accept);
            case STRONG_LIST -> strong.listStrong(listingAfter(key), listener::accept);
            case STRONG_RANGE -> strong.rangeStrong(rangeFrom(key), listener::accept);
        }
    }

    private static GetRequest read(Request request) {
        return new GetRequest(request.key(), null, null, null, request.kind(), TIMEOUT_NANOS);
    }

    private static PutRequest write(Request request, KeyWrite action) {
        ReplicaCount w = request.type() == Type.PUT_TO_ONE ? ReplicaCount.Symbolic.ONE : null;
        return new PutRequest(
                request.key(), action, null, null, null, w, request.kind(), TIMEOUT_NANOS, null);
    }

    private static PutRequest update(
            Request request, List<MapEntry> added, List<MapEntry> removed) {
        return write(
                request, new KeyWrite.UpdateMap(new MapUpdate(added, removed, List.of(), 1 << 20)));
    }

    private static StrongRequest change(Key key, Value value, @Nullable String requestId) {
        return new StrongRequest(
                key,
                new StrongRequest.Change(Condition.Always.ALWAYS, value, requestId),
                null,
                TIMEOUT_NANOS);
    }

    private static ListRequest listingAfter(Key key) {
        return new ListRequest(BUCKET, new byte[0], key.bytes(), PAGE_KEYS, TIMEOUT_NANOS);
    }

    private RangeRequest rangeFrom(Key key) {
        KeyRange keys =
                new KeyRange(
                        BUCKET,
                        cluster.partitioner().of(key),
                        new byte[0],
                        key.bytes(),
                        null,
                        false);
        return new RangeRequest(keys, PAGE_KEYS, 1 << 20, null, TIMEOUT_NANOS);
    }

    private <T> T pick(List<T> choices) {
        return choices.get(random.nextInt(choices.size()));
    }
}
