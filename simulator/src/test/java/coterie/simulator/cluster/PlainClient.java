package coterie.simulator.cluster;

import static coterie.simulator.cluster.PlainSender.NO_RESPONSE;
import static java.nio.charset.StandardCharsets.UTF_8;

import coterie.cluster.api.GetRequest;
import coterie.cluster.api.ImportOutcome;
import coterie.cluster.api.ImportRequest;
import coterie.cluster.api.KeyValueStore;
import coterie.cluster.api.KeyWrite;
import coterie.cluster.api.ListOutcome;
import coterie.cluster.api.ListRequest;
import coterie.cluster.api.PutRequest;
import coterie.cluster.api.RangeOutcome;
import coterie.cluster.api.RangeRequest;
import coterie.cluster.api.ReadOutcome;
import coterie.cluster.api.WriteOutcome;
import coterie.cluster.bucket.Quorum;
import coterie.cluster.bucket.ReplicaCount;
import coterie.features.scan.PrefixDelete;
import coterie.ring.Key;
import coterie.ring.NodeId;
import coterie.ring.Partitioner;
import coterie.simulator.check.NamedValues;
import coterie.simulator.cluster.PlainOracle.Check;
import coterie.simulator.cluster.PlainOracle.Violated;
import coterie.simulator.cluster.PlainRequest.Setting;
import coterie.simulator.cluster.PlainSender.Response;
import coterie.simulator.cluster.PlainWrite.Intent;
import coterie.simulator.cluster.PlainWrite.Kind;
import coterie.simulator.run.ResponseChecker;
import coterie.storage.map.MapEntry;
import coterie.storage.map.MapUpdate;
import coterie.storage.scan.KeyRange;
import coterie.storage.version.Siblings;
import coterie.storage.version.Tombstone;
import coterie.storage.version.Value;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Map;
import java.util.SplittableRandom;
import java.util.TreeMap;
import java.util.function.Consumer;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * A client that sends no context, and one request at a time, each through any node. It tells the
 * {@link PlainOracle} the outcomes.
 */
final class PlainClient {

    private static final int KEYS_IN_USE = 10;
    private static final int INITIAL_KEYS = 30;
    private static final int PAGE_KEYS = 20;
    private static final int DELETE_PAGE_KEYS = 3;
    private static final long TIMEOUT_NANOS = 1_500 * Scenario.MILLIS;
    private static final long STALE_NANOS = 1_000 * Scenario.MILLIS;

    /** A bug that the client plants by sending equivalent requests. */
    enum Fault {
        NONE,
        DELETES_WHAT_ONE_REPLICA_HAS,
        LISTS_ONE_REPLICA,
        PREFIX_DELETE_READS_ONE_REPLICA,
        TOUCH_REWRITES_VALUE,
        RESENDS_WITHOUT_ATTEMPT,
        REUSES_ATTEMPT_ID,

        /** The operator plants this one, by ending each change of n or w at once. */
        FORGETS_EARLIER_N,

        /** Likewise, but only for the change with which a drop restores the default n. */
        DROP_FORGETS_EARLIER_N
    }

    private final PlainDraw draw;
    private final PlainTimeline timeline;
    private final PlainOracle oracle;
    private final SplittableRandom random;
    private final Fault fault;
    private final PlainSender sender;
    private final PlainResends resends;
    private final List<Key> keysInUse = new ArrayList<>();
    private int keyIndex;
    private int nameCount;

    PlainClient(
            PlainDraw draw,
            PlainTimeline timeline,
            PlainOracle oracle,
            SplittableRandom random,
            Fault fault) {
        this.draw = draw;
        this.timeline = timeline;
        this.oracle = oracle;
        this.random = random;
        this.fault = fault;
        this.sender = new PlainSender(timeline);
        this.resends =
                new PlainResends(
                        draw,
                        sender,
                        oracle,
                        fault == Fault.RESENDS_WITHOUT_ATTEMPT,
                        fault == Fault.REUSES_ATTEMPT_ID);
    }

    void writeInitialKeys() {
        for (int i = 0; i < INITIAL_KEYS; i++) {
            Key key = newKey();
            write(anyProcess(), key, isMap(key) ? Kind.ADD : Kind.PUT);
            if (i < KEYS_IN_USE) {
                keysInUse.add(key);
            }
        }
    }

    private static boolean isMap(Key key) {
        return key.bytes()[0] == 'm';
    }

    private Key newKey() {
        boolean isBystander = draw.hasBystander() && random.nextInt(4) == 0;
        String type = (isBystander || draw.allowsMaps()) && random.nextInt(5) == 0 ? "m" : "k";
        return Key.of(
                isBystander ? draw.otherBucket(random) : PlainDraw.BUCKET,
                (type + random.nextInt(10) + "-" + nameCount++).getBytes(UTF_8));
    }

    void step() {
        List<SimulatedProcess> processes = timeline.cluster.servingProcesses();
        if (processes.isEmpty()) {
            return;
        }
        // A node that has just returned is the most likely to be stale.
        List<SimulatedProcess> returned =
                processes.stream()
                        .filter(other -> other.stalledUntilNanos() <= timeline.now())
                        .filter(other ->
                                timeline.isDisturbedSince(
                                        other.self(), timeline.now() - STALE_NANOS))
                        .toList();
        SimulatedProcess process =
                PlainDraw.pick(
                        random,
                        returned.isEmpty() || random.nextInt(4) == 0 ? processes : returned);
        // Staying with a key lets a request overtake the replication of the previous write.
        keyIndex = random.nextBoolean() ? keyIndex : random.nextInt(KEYS_IN_USE);
        Key key = keysInUse.get(keyIndex);
        oracle.writes(key).forEach(PlainWrite::checkHints);
        boolean isMap = isMap(key);

        switch (random.nextInt(draw.scans() && PlainDraw.ownN(key.bucket()) == null ? 12 : 10)) {
            case 0 -> write(process, key, isMap ? Kind.ADD : Kind.PUT);
            case 1, 2, 3 -> write(process, key, isMap ? Kind.ADD : Kind.OVERWRITE);
            case 4 -> write(process, key, Kind.DELETE);
            case 5, 6 -> {
                if (!isMap && random.nextBoolean()) {
                    raceWithTouch(process, PlainDraw.pick(random, processes), key);
                } else {
                    write(process, key, isMap ? Kind.REMOVE : Kind.TOUCH);
                }
            }
            case 10, 11 -> {
                switch (random.nextInt(4)) {
                    case 0 ->
                            deletePrefix(
                                    process, key.bucket(), Arrays.copyOf(key.bytes(), 2), () -> {});
                    case 1 -> list(process, key.bucket());
                    default -> readRange(process, key);
                }
            }
            default -> read(process, key);
        }
        if (returned.contains(process) || (draw.scans() && random.nextInt(8) == 0)) {
            readAllReplicas(PlainDraw.pick(random, processes), key);
        }
        // A key that is left alone keeps any damage for the final check. After an unknown outcome,
        // less can be expected of a key.
        boolean isCertain =
                oracle.writes(key).stream()
                        .allMatch(write -> write.isAcknowledged() || write.is(Kind.TOUCH));
        if (random.nextInt(isCertain ? 8 : 3) == 0) {
            keysInUse.set(
                    keyIndex,
                    !isCertain || (draw.addsKeys() && random.nextBoolean())
                            ? newKey()
                            : PlainDraw.pick(random, oracle.keys()));
        }
    }

    private Intent drawIntent(SimulatedProcess process, Key key, Kind kind) {
        // The HTTP layer, which is not simulated, turns the bucket's time to live into an expiry.
        long ttlMillis =
                switch (kind) {
                    case PUT, OVERWRITE ->
                            process.node().metadata().bucket(key.bucket()).ttlMillis();
                    case TOUCH -> random.nextLong(PlainDraw.DAY_MILLIS, 2 * PlainDraw.DAY_MILLIS);
                    case DELETE, ADD, REMOVE -> 0;
                };
        String name =
                switch (kind) {
                    case PUT, OVERWRITE, ADD -> "v" + nameCount++;
                    case REMOVE ->
                            oracle.writes(key).reversed().stream()
                                    .filter(PlainWrite::hasValue)
                                    .skip(random.nextInt(2))
                                    .map(write -> write.intent.name())
                                    .findFirst()
                                    .orElse("none");
                    case DELETE, TOUCH -> "";
                };
        return new Intent(
                key,
                kind,
                name,
                ttlMillis == 0 ? Value.NEVER : timeline.wallMillis() + ttlMillis,
                draw.lowersW() && random.nextInt(10) == 0);
    }

    private static KeyWrite action(Intent intent) {
        List<MapEntry> element = List.of(MapEntry.element("set", intent.name()));
        return switch (intent.kind()) {
            case PUT, OVERWRITE ->
                    new KeyWrite.Store(
                            NamedValues.create(intent.name(), 0).expiringAt(intent.expiry()));
            case DELETE -> KeyWrite.Store.DELETE;
            case TOUCH -> new KeyWrite.Touch(intent.expiry());
            case ADD ->
                    new KeyWrite.UpdateMap(new MapUpdate(element, List.of(), List.of(), 1 << 20));
            case REMOVE ->
                    new KeyWrite.UpdateMap(new MapUpdate(List.of(), element, List.of(), 1 << 20));
        };
    }

    private static PutRequest toRequest(Intent intent) {
        return new PutRequest(
                intent.key(),
                action(intent),
                null,
                null,
                PlainDraw.ownN(intent.key().bucket()),
                intent.lowersW() ? ReplicaCount.Symbolic.ONE : null,
                null,
                TIMEOUT_NANOS,
                null);
    }

    private Supplier<Response> sendWrite(SimulatedProcess process, Intent intent) {
        PutRequest put = toRequest(intent);
        return sender.send(
                process,
                intent.key().bucket(),
                null,
                (store, listener) -> {
                    if (intent.kind() == Kind.DELETE
                            && fault == Fault.DELETES_WHAT_ONE_REPLICA_HAS) {
                        readThenPut(store, put, ReplicaCount.Symbolic.ONE, listener);
                    } else if (intent.kind() == Kind.TOUCH && fault == Fault.TOUCH_REWRITES_VALUE) {
                        readThenPut(store, put, ReplicaCount.Symbolic.ALL, listener);
                    } else {
                        store.put(
                                intent.kind() == Kind.OVERWRITE ? put.withOverwrite(true) : put,
                                listener::accept);
                    }
                });
    }

    /** Plants a fault. */
    private static void readThenPut(
            KeyValueStore store, PutRequest put, ReplicaCount r, Consumer<Object> listener) {
        store.get(
                new GetRequest(put.key(), null, null, r, null, TIMEOUT_NANOS),
                outcome -> {
                    if (!(outcome instanceof ReadOutcome.Read read)) {
                        listener.accept(NO_RESPONSE);
                        return;
                    }
                    Value value =
                            put.action() instanceof KeyWrite.Touch(long expiry)
                                    ? read.siblings().onlyContent(expiry)
                                    : Tombstone.TOMBSTONE;
                    if (value == null) {
                        listener.accept(new WriteOutcome.NotTouched(read));
                    } else {
                        store.put(
                                put.withAction(new KeyWrite.Store(value))
                                        .withContext(
                                                read.siblings().context(),
                                                read.latestWriteMillis()),
                                listener::accept);
                    }
                });
    }

    private void write(SimulatedProcess process, Key key, Kind kind) {
        Intent intent = drawIntent(process, key, kind);
        if (resends.takes(kind)) {
            writeWithResends(process, intent);
            return;
        }
        Response response = sendWrite(process, intent).get();
        recordWrite(intent, response, false);
        checkClaimedLoss(key, response);
        // A fallback cannot coordinate the update of a map.
        if ((kind != Kind.ADD && kind != Kind.REMOVE)
                || response.request().hasVerifiedPrimary(key)) {
            oracle.checkAvailable(
                    key,
                    response.request(),
                    true,
                    setting ->
                            needsRead(intent, response.request(), setting)
                                    ? Math.max(setting.r(), setting.w())
                                    : setting.w(),
                    response.outcome());
        }
        if (response.outcome() instanceof WriteOutcome.NotTouched(ReadOutcome.Read read)) {
            oracle.checkRead(key, response.request(), read);
            if (!read.siblings().isAbsent()) {
                throw new Violated(Check.AVAILABLE, key, "was not touched");
            }
        }
    }

    /** A delete or an overwrite fails without R replies only if it must find every write. */
    private static boolean needsRead(Intent intent, PlainRequest request, Setting setting) {
        return switch (intent.kind()) {
            case TOUCH, REMOVE -> true;
            case OVERWRITE, DELETE ->
                    request.buckets().anyMatch(bucket -> bucket.kind() != Quorum.Kind.SLOPPY)
                            && setting.r() + (intent.lowersW() ? 1 : setting.w()) > setting.n();
            case PUT, ADD -> false;
        };
    }

    /**
     * Like the real clients, it reads for an overwrite, so that every attempt has the same context.
     * That read may miss values.
     */
    private void writeWithResends(SimulatedProcess process, Intent intent) {
        PutRequest put = toRequest(intent);
        if (intent.kind() == Kind.OVERWRITE) {
            if (!(get(process, intent.key(), null, null).outcome()
                    instanceof ReadOutcome.Read read)) {
                return;
            }
            put = put.withContext(read.siblings().context(), null);
        }
        recordWrite(intent, resends.write(process, put), intent.kind() == Kind.OVERWRITE);
    }

    private void recordWrite(Intent intent, Response response, boolean isPartial) {
        sender.log(intent.key(), intent, response);
        if (response.outcome() instanceof WriteOutcome.Written written && !intent.lowersW()) {
            oracle.checkComplete(intent.key(), response.request(), written.isPartial());
        }
        switch (response.outcome()) {
            case WriteOutcome.Written written ->
                    oracle.recordWrite(
                            intent,
                            response.request(),
                            written.receipt(),
                            isPartial || written.isPartial());
            case WriteOutcome.Rejected rejected ->
                    throw new Violated(Check.AVAILABLE, intent.key(), "got " + rejected);
            case WriteOutcome outcome when ResponseChecker.meansNotApplied(outcome) -> {}
            default -> oracle.recordWrite(intent, response.request(), null, false);
        }
    }

    /** In either order, the other request decides the value. Only its expiry is unknown. */
    private void raceWithTouch(SimulatedProcess toucher, SimulatedProcess writer, Key key) {
        Intent touch = drawIntent(toucher, key, Kind.TOUCH);
        Supplier<Response> pending = sendWrite(toucher, touch);
        timeline.advance(random.nextLong(5));
        write(writer, key, random.nextBoolean() ? Kind.OVERWRITE : Kind.DELETE);
        Response response = pending.get();
        sender.log(key, "concurrent " + touch, response);
        oracle.recordWrite(touch, response.request(), null, false);
    }

    private Response get(
            SimulatedProcess process,
            Key key,
            @Nullable ReplicaCount r,
            Quorum.@Nullable Kind kind) {
        GetRequest get =
                new GetRequest(key, null, PlainDraw.ownN(key.bucket()), r, kind, TIMEOUT_NANOS);
        Response response =
                sender.send(
                                process,
                                key.bucket(),
                                kind,
                                (store, listener) -> store.get(get, listener::accept))
                        .get();
        sender.log(key, kind == null ? "GET" : kind + " GET", response);
        checkClaimedLoss(key, response);
        return response;
    }

    private void checkClaimedLoss(Key key, Response response) {
        oracle.checkClaimedLoss(
                response.request(),
                response.outcome(),
                List.of(key),
                List.of(oracle.losses.partitionOf(key)));
    }

    private void read(SimulatedProcess process, Key key) {
        Response response =
                get(process, key, null, random.nextInt(3) == 0 ? Quorum.Kind.STRICT : null);
        oracle.checkAvailable(key, response.request(), false, Setting::r, response.outcome());
        if (response.outcome() instanceof ReadOutcome.Read read) {
            oracle.checkRead(key, response.request(), read);
        }
    }

    /** Whatever the bucket's r, this shows what a write has missed before the next one hides it. */
    private void readAllReplicas(SimulatedProcess process, Key key) {
        if (timeline.cluster.network().isPartitioned()) {
            return;
        }
        Response response = get(process, key, ReplicaCount.Symbolic.ALL, Quorum.Kind.STRICT);
        if (response.outcome() instanceof ReadOutcome.Read read) {
            oracle.checkReadOfAll(key, response.request(), read.siblings());
        }
    }

    /** Looks at every key in every way, while the losses are reported but not accepted. */
    void readBeforeAcceptance() {
        for (Key key : oracle.keys()) {
            read(anyProcess(), key);
            readAllReplicas(anyProcess(), key);
            if (oracle.awaitsReport(key)) {
                oracle.checkRestored(
                        key, get(anyProcess(), key, ReplicaCount.Symbolic.ALL, null).outcome());
            }
            if (oracle.losses.mustBeReported(key) && PlainDraw.ownN(key.bucket()) == null) {
                readRange(anyProcess(), key);
            }
        }
        list(anyProcess(), PlainDraw.BUCKET);
        list(anyProcess(), PlainDraw.BYSTANDER);
    }

    private SimulatedProcess anyProcess() {
        return PlainDraw.pick(random, timeline.cluster.servingProcesses());
    }

    /** Reads at the bucket's r first, because a read of all replicas repairs them. */
    void readAfterHealing(Key key) {
        for (ReplicaCount r : Arrays.asList(null, ReplicaCount.Symbolic.ALL)) {
            Response response = get(anyProcess(), key, r, null);
            if (!(response.outcome() instanceof ReadOutcome.Read read)) {
                throw new Violated(Check.HEALED, key, "got " + response.outcome());
            }
            oracle.checkHealed(key, response.request(), read.siblings());
        }
    }

    private void readRange(SimulatedProcess process, Key sample) {
        String bucket = sample.bucket();
        Partitioner partitioner = timeline.cluster.partitioner();
        KeyRange keys =
                new KeyRange(bucket, partitioner.of(sample), new byte[0], null, null, false);
        RangeRequest range =
                new RangeRequest(keys, PAGE_KEYS, RangeRequest.MAX_BYTES, null, TIMEOUT_NANOS);
        Response response =
                sender.send(
                                process,
                                bucket,
                                null,
                                (store, listener) -> store.range(range, listener::accept))
                        .get();
        oracle.checkClaimedLoss(
                response.request(),
                response.outcome(),
                keysOfPage(bucket, keys.prefix(), null, null).stream()
                        .filter(key -> partitioner.of(key).equals(keys.partition()))
                        .toList(),
                List.of(keys.partition()));
        if (response.outcome() instanceof RangeOutcome.Page page) {
            oracle.checkComplete(null, response.request(), page.coverage().isPartial());
        }
        if (response.outcome() instanceof RangeOutcome.Page page && !page.coverage().isPartial()) {
            Map<Key, ReadOutcome.Read> reads = new TreeMap<>();
            page.entries().forEach(entry -> reads.put(entry.key(), entry.ordinaryValue()));
            for (Key key : keysOfPage(bucket, keys.prefix(), null, page.next())) {
                if (partitioner.of(key).equals(keys.partition())) {
                    ReadOutcome.Read read = reads.get(key);
                    sender.log(
                            key,
                            "range read",
                            new Response(response.request(), read == null ? "absent" : read));
                    oracle.checkRangeRead(
                            key,
                            response.request(),
                            read == null ? Siblings.NONE : read.siblings());
                }
            }
        }
    }

    private List<Key> keysOfPage(
            String bucket, byte[] prefix, byte @Nullable [] after, byte @Nullable [] last) {
        return oracle.keys().stream()
                .filter(key -> key.bucket().equals(bucket))
                .filter(key -> Arrays.equals(Arrays.copyOf(key.bytes(), prefix.length), prefix))
                .filter(key -> after == null || Arrays.compare(key.bytes(), after) > 0)
                .filter(key -> last == null || Arrays.compare(key.bytes(), last) <= 0)
                .toList();
    }

    private void checkListed(Key key, PlainRequest request, boolean isListed) {
        sender.log(key, "listing", new Response(request, isListed ? "present" : "absent"));
        oracle.checkListed(key, request, isListed);
    }

    private static boolean contains(ListOutcome.Listed page, Key key) {
        return page.keys().stream().anyMatch(name -> Arrays.equals(name, key.bytes()));
    }

    private void list(SimulatedProcess process, String bucket) {
        ReplicaCount r = fault == Fault.LISTS_ONE_REPLICA ? ReplicaCount.Symbolic.ONE : null;
        byte[] after = null;
        do {
            ListRequest list =
                    new ListRequest(bucket, new byte[0], after, PAGE_KEYS, r, null, TIMEOUT_NANOS);
            Response response =
                    sender.send(
                                    process,
                                    bucket,
                                    null,
                                    (store, listener) -> store.list(list, listener::accept))
                            .get();
            oracle.checkClaimedLoss(
                    response.request(),
                    response.outcome(),
                    List.of(),
                    timeline.cluster.partitioner().all());
            if (response.outcome() instanceof ListOutcome.Listed page) {
                oracle.checkComplete(null, response.request(), page.isPartial());
            }
            if (!(response.outcome() instanceof ListOutcome.Listed page) || page.isPartial()) {
                return;
            }
            for (Key key : keysOfPage(bucket, list.prefix(), after, page.next())) {
                checkListed(key, response.request(), contains(page, key));
            }
            after = page.next();
        } while (after != null);
    }

    /**
     * Deletes all keys, with other requests between the pages. Returns whether it got to the end.
     */
    boolean deleteBucket() {
        List<SimulatedProcess> processes = timeline.cluster.servingProcesses();
        return !processes.isEmpty()
                && deletePrefix(
                        PlainDraw.pick(random, processes),
                        PlainDraw.BUCKET,
                        new byte[0],
                        () -> {
                            // Last-write-wins cannot order writes within one millisecond.
                            timeline.advance(1);
                            step();
                            timeline.advance(1);
                        });
    }

    /** A key that a prefix delete skips must be absent. Returns whether no request has failed. */
    private boolean deletePrefix(
            SimulatedProcess process, String bucket, byte[] prefix, Runnable afterPage) {
        ReplicaCount r =
                fault == Fault.PREFIX_DELETE_READS_ONE_REPLICA ? ReplicaCount.Symbolic.ONE : null;
        RecordingStore store =
                new RecordingStore(process.node().ordinaryKeys(), oracle.losses, new TreeMap<>());
        boolean hasFailed = false;
        byte[] after = null;
        do {
            ListRequest list =
                    new ListRequest(
                            bucket, prefix, after, DELETE_PAGE_KEYS, r, null, TIMEOUT_NANOS);
            PrefixDelete delete =
                    new PrefixDelete.Ordinary(store, process.node(), timeline::now, list, null);
            Response listing =
                    sender.send(
                                    process,
                                    bucket,
                                    null,
                                    (_, listener) -> delete.list(listener::accept))
                            .get();
            if (!(listing.outcome() instanceof ListOutcome.Listed page)) {
                return false;
            }
            for (Key key : keysOfPage(bucket, prefix, after, page.next())) {
                Response response =
                        contains(page, key)
                                ? sender.send(
                                                process,
                                                bucket,
                                                null,
                                                (_, listener) ->
                                                        delete.delete(
                                                                key,
                                                                page.coverage(),
                                                                TIMEOUT_NANOS,
                                                                listener::accept))
                                        .get()
                                : new Response(
                                        listing.request(),
                                        new PrefixDelete.Done(false, page.coverage()));
                sender.log(key, "prefix delete", response);
                hasFailed |= !(response.outcome() instanceof PrefixDelete.Done);
                if (response.outcome() instanceof PrefixDelete.Done done) {
                    oracle.checkComplete(
                            key,
                            listing.request(),
                            done.coverage().isPartial() && response.request().promisesOverlap());
                }
                boolean isClean =
                        response.outcome() instanceof PrefixDelete.Done done
                                && !done.coverage().isPartial();
                if (store.outcomes.containsKey(key)) {
                    recordWrite(
                            Intent.delete(key),
                            new Response(response.request(), store.outcomes.get(key)),
                            !isClean);
                } else if (isClean) {
                    oracle.checkSkippedByDelete(key, response.request());
                }
            }
            after = page.next();
            afterPage.run();
        } while (after != null && process.isAlive());
        return after == null && !hasFailed;
    }

    /** Keeps the outcomes of writes, because a prefix delete does not return their receipts. */
    private record RecordingStore(
            KeyValueStore store, PlainLosses losses, Map<Key, Object> outcomes)
            implements KeyValueStore {
        @Override
        public void put(PutRequest request, Consumer<WriteOutcome> listener) {
            outcomes.put(request.key(), NO_RESPONSE);
            store.put(
                    request,
                    outcome -> {
                        outcomes.put(request.key(), outcome);
                        listener.accept(outcome);
                    });
        }

        @Override
        public void get(GetRequest request, Consumer<ReadOutcome> listener) {
            store.get(request, listener);
        }

        @Override
        public void importKey(ImportRequest request, Consumer<ImportOutcome> listener) {
            store.importKey(request, listener);
        }

        @Override
        public void exportKey(GetRequest request, Consumer<ReadOutcome> listener) {
            store.exportKey(request, listener);
        }

        @Override
        public void dropLostRanges(String bucket, long timeoutNanos, Runnable onDone) {
            losses.onAcceptance(timeoutNanos);
            store.dropLostRanges(bucket, timeoutNanos, onDone);
        }

        @Override
        public void readReplica(
                Key key, NodeId member, long timeoutNanos, Consumer<ReadOutcome> listener) {
            store.readReplica(key, member, timeoutNanos, listener);
        }

        @Override
        public void list(ListRequest request, Consumer<ListOutcome> listener) {
            store.list(request, listener);
        }

        @Override
        public void range(RangeRequest request, Consumer<RangeOutcome> listener) {
            store.range(request, listener);
        }
    }
}
