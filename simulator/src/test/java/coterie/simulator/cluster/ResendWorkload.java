package coterie.simulator.cluster;

import static java.nio.charset.StandardCharsets.UTF_8;

import coterie.cluster.api.GetRequest;
import coterie.cluster.api.KeyValueStore;
import coterie.cluster.api.KeyWrite;
import coterie.cluster.api.PutRequest;
import coterie.cluster.api.ReadOutcome;
import coterie.cluster.api.WriteOptions;
import coterie.cluster.api.WriteOutcome;
import coterie.cluster.metadata.ClusterVersion;
import coterie.ring.Key;
import coterie.storage.map.MapEntry;
import coterie.storage.map.MapUpdate;
import coterie.storage.update.Change;
import coterie.storage.version.Attempt;
import coterie.storage.version.Content;
import coterie.storage.version.Receipt;
import coterie.storage.version.Value;
import java.util.ArrayList;
import java.util.List;
import java.util.SplittableRandom;
import java.util.function.Consumer;
import java.util.stream.IntStream;
import org.jspecify.annotations.Nullable;

/**
 * Clients of values and maps that resend every call, in a simulation with random failures. The
 * first attempt of a call is delayed, or its response is ignored. A second client waits until it
 * can read the call's effect, and then makes a call of its own, while the first is still being
 * resent. Every read must agree with the {@link ResendModel}.
 */
final class ResendWorkload {

    enum Fault {
        NONE,
        OMITS_ATTEMPT,
        OMITS_RECEIPT,
        OMITS_OBSERVATION
    }

    private static final int CLIENTS = 8;
    private static final long TIMEOUT_NANOS = 1_000 * Scenario.MILLIS;
    private static final List<Long> MAX_DELAYS_MILLIS = List.of(1L, 5L, 30L, 2_000L);

    /** Below the age at which the simulator purges tombstones, and the receipts in them. */
    private static final long MAX_CALL_MILLIS = 8_000;

    /** No value expires in the simulation, but each call sets another expiry. */
    private static final long FIRST_EXPIRY_MILLIS = Value.MAX_EXPIRY_MILLIS / 2;

    private final SimulatedCluster cluster;
    private final Fault fault;
    private final SplittableRandom random;
    private final List<Client> clients = new ArrayList<>();
    private final List<String> violations = new ArrayList<>();
    private int overlaps;
    private int calls;

    ResendWorkload(SimulatedCluster cluster, Fault fault) {
        this.cluster = cluster;
        this.fault = fault;
        this.random = new SplittableRandom(cluster.scenario().seed());
        var _ = new ExpiryInterceptor(cluster, ExpiryFault.NONE);
    }

    void start() {
        // Receipts need the latest cluster version, which some scenarios reach only later.
        List<SimulatedProcess> serving = cluster.servingProcesses();
        if (serving.isEmpty() || !serving.stream().allMatch(ResendWorkload::storesReceipts)) {
            after(1_000, this::start);
            return;
        }
        for (int i = 0; i < CLIENTS; i++) {
            addClient();
        }
    }

    private void addClient() {
        clients.add(new Client(clients.size()));
        clients.getLast().readAndContinue();
    }

    /** How many calls have followed a call that was still being resent. */
    int overlaps() {
        return overlaps;
    }

    /** Reads each key once more, after all late attempts, and returns the violations. */
    List<String> finish() {
        cluster.scheduler().time().advanceNanos(20_000 * Scenario.MILLIS);
        clients.forEach(Client::readAndContinue);
        cluster.scheduler().time().advanceNanos(20_000 * Scenario.MILLIS);
        return violations;
    }

    private void after(long maxMillis, Runnable task) {
        cluster.scheduler()
                .after(random.nextLong(maxMillis * Scenario.MILLIS), "a resending client", task);
    }

    private void atAnyNode(Consumer<KeyValueStore> request, Runnable otherwise) {
        List<SimulatedProcess> serving =
                cluster.servingProcesses().stream().filter(ResendWorkload::storesReceipts).toList();
        if (serving.isEmpty()) {
            after(1_000, otherwise);
        } else {
            request.accept(PlainDraw.pick(random, serving).node().ordinaryKeys());
        }
    }

    private static boolean storesReceipts(SimulatedProcess process) {
        return process.node().metadata().supports(ClusterVersion.V0_11);
    }

    private long nowMillis() {
        return cluster.scheduler().time().nanos() / Scenario.MILLIS;
    }

    /** The calls on one key. After an unknown outcome, it gives way to a client with a new key. */
    private final class Client {

        private final Key key;
        private final boolean isMap;
        private final List<String> history = new ArrayList<>();
        private ResendModel model = ResendModel.ABSENT;
        private int callsInProgress;
        private int round;
        private boolean hasEnded;

        Client(int number) {
            key = Key.of(ExpiryInterceptor.BUCKET_PREFIX, ("k" + number).getBytes(UTF_8));
            isMap = random.nextBoolean();
        }

        /** A node that crashes never responds, so each request also has a timer. */
        private void read(Consumer<ReadOutcome.@Nullable Read> next) {
            Consumer<ReadOutcome.@Nullable Read> once = onlyOnce(next);
            cluster.scheduler()
                    .after(2 * TIMEOUT_NANOS, "a client's timeout", () -> once.accept(null));
            atAnyNode(
                    node ->
                            node.get(
                                    new GetRequest(key, null, null, null, null, TIMEOUT_NANOS),
                                    outcome ->
                                            once.accept(
                                                    outcome instanceof ReadOutcome.Read read
                                                            ? read
                                                            : null)),
                    () -> once.accept(null));
        }

        void readAndContinue() {
            if (hasEnded || callsInProgress > 0) {
                return;
            }
            int readRound = round;
            read(read -> {
                if (read == null) {
                    after(300, this::readAndContinue);
                } else if (readRound == round && isOneOf(read, model) && !cluster.isHealing()) {
                    ResendModel before = model;
                    round++;
                    call(read);
                    awaitEffect(before, round);
                }
            });
        }

        private void awaitEffect(ResendModel before, int callRound) {
            read(read -> {
                if (hasEnded
                        || callRound != round
                        || callsInProgress == 0
                        || before.equals(model)) {
                    return;
                }
                if (read == null
                        || (isOneOf(read, before, model)
                                && before.equals(ResendModel.of(read.siblings())))) {
                    after(
                            PlainDraw.pick(random, MAX_DELAYS_MILLIS),
                            () -> awaitEffect(before, callRound));
                } else if (!hasEnded) {
                    overlaps++;
                    round++;
                    call(read);
                }
            });
        }

        private boolean isOneOf(ReadOutcome.Read read, ResendModel... expected) {
            if (!hasEnded && !List.of(expected).contains(ResendModel.of(read.siblings()))) {
                hasEnded = true;
                violations.add(
                        "%s has %s instead of %s after%n  %s%n  in %s"
                                .formatted(
                                        key,
                                        ResendModel.of(read.siblings()),
                                        List.of(expected),
                                        String.join(
                                                "\n  ",
                                                history.subList(
                                                        Math.max(0, history.size() - 16),
                                                        history.size())),
                                        read.siblings()));
            }
            return !hasEnded;
        }

        private void call(ReadOutcome.Read read) {
            int number = ++calls;
            long expiry = FIRST_EXPIRY_MILLIS + random.nextLong(1_000_000);
            KeyWrite write = isMap ? drawMapWrite(number, expiry) : drawWrite(number, expiry);
            boolean keepsExpiry =
                    write instanceof KeyWrite.Store(Content _) && random.nextBoolean();
            WriteOptions options = WriteOptions.DEFAULT.withOverwrite(true);
            PutRequest request =
                    new PutRequest(
                            key,
                            write,
                            null,
                            null,
                            keepsExpiry ? options.keepingExpiry() : options,
                            TIMEOUT_NANOS,
                            null);
            if (random.nextBoolean()) {
                request = request.withContext(read.siblings().context(), null);
                request =
                        fault == Fault.OMITS_OBSERVATION
                                ? request
                                : request.withObserved(read.observed());
            }
            model = model.after(write, keepsExpiry);
            history.add(
                    "%s ms: call %s: %s, context %s, keep %s"
                            .formatted(
                                    nowMillis(),
                                    number,
                                    write,
                                    request.context() != null,
                                    keepsExpiry));
            callsInProgress++;
            attempt(request, new Attempt(number, 1), nowMillis());
        }

        private KeyWrite drawWrite(int number, long expiry) {
            return switch (random.nextInt(5)) {
                case 0 -> KeyWrite.Store.DELETE;
                case 1 -> new KeyWrite.Touch(expiry);
                default ->
                        new KeyWrite.Store(
                                new Content("text/plain", ("v" + number).getBytes(UTF_8), expiry));
            };
        }

        private KeyWrite drawMapWrite(int number, long expiry) {
            List<MapEntry> element = List.of(MapEntry.element("s", "e" + random.nextInt(2)));
            MapUpdate update =
                    switch (random.nextInt(13)) {
                        case 0 -> null;
                        case 1, 2 -> update(List.of(), element, List.of());
                        case 3, 4 ->
                                update(
                                        List.of(),
                                        List.of(),
                                        List.of(random.nextBoolean() ? "n" : "r"));
                        case 5, 6 -> update(element, List.of(), List.of());
                        case 7, 8 ->
                                update(
                                        List.of(MapEntry.register("r", "" + number)),
                                        List.of(),
                                        List.of());
                        // A large map is replicated by patches.
                        case 9 ->
                                update(
                                        IntStream.range(2, 40)
                                                .mapToObj(i -> MapEntry.element("s", "e" + i))
                                                .toList(),
                                        List.of(),
                                        List.of());
                        default ->
                                update(
                                        List.of(MapEntry.counter("n", "id" + number, number)),
                                        List.of(),
                                        List.of());
                    };
            if (update == null) {
                return KeyWrite.Store.DELETE;
            }
            update =
                    !update.added().isEmpty() && random.nextInt(4) == 0
                            ? update.expiringAt(expiry)
                            : update;
            return new KeyWrite.UpdateMap(
                    update.withReceipt(
                            fault == Fault.OMITS_RECEIPT ? null : new Receipt(number, 0)));
        }

        private void attempt(PutRequest request, Attempt attempt, long startMillis) {
            boolean isProtected =
                    fault == Fault.NONE
                            || fault == Fault.OMITS_OBSERVATION
                            || (isMap == (fault == Fault.OMITS_ATTEMPT));
            PutRequest sent =
                    isProtected
                            ? request.withOptions(
                                    request.options()
                                            .withAttempt(attempt, nowMillis() - startMillis))
                            : request;
            Consumer<@Nullable WriteOutcome> next =
                    onlyOnce(outcome -> onOutcome(request, attempt, startMillis, outcome));
            if (attempt.number() < 3 && random.nextInt(1 + attempt.number()) != 1) {
                after(
                        PlainDraw.pick(random, MAX_DELAYS_MILLIS),
                        () -> atAnyNode(node -> node.put(sent, _ -> {}), () -> {}));
                after(PlainDraw.pick(random, MAX_DELAYS_MILLIS), () -> next.accept(null));
            } else {
                cluster.scheduler()
                        .after(2 * TIMEOUT_NANOS, "a client's timeout", () -> next.accept(null));
                atAnyNode(node -> node.put(sent, next), () -> next.accept(null));
            }
        }

        private void onOutcome(
                PutRequest request,
                Attempt attempt,
                long startMillis,
                @Nullable WriteOutcome outcome) {
            history.add(
                    "%s ms: attempt %s.%s: %s"
                            .formatted(
                                    nowMillis(),
                                    attempt.id(),
                                    attempt.number(),
                                    outcome == null ? "lost" : outcome.getClass().getSimpleName()));
            if (hasEnded) {
                return;
            }
            if (outcome instanceof WriteOutcome.Written
                    || outcome instanceof WriteOutcome.NotTouched) {
                callsInProgress--;
                after(100, this::readAndContinue);
            } else if (outcome instanceof WriteOutcome.Rejected(var reason)) {
                hasEnded = true;
                if (!(reason instanceof Change.UnsafeResend
                        || reason instanceof Change.CounterChanged)) {
                    violations.add(
                            key + " has rejected a call with " + reason + " after " + history);
                }
                addClient();
            } else if (nowMillis() - startMillis > MAX_CALL_MILLIS) {
                hasEnded = true;
                addClient();
            } else {
                after(
                        outcome == null ? 1 : 200,
                        () ->
                                attempt(
                                        request,
                                        new Attempt(attempt.id(), attempt.number() + 1),
                                        startMillis));
            }
        }
    }

    private static MapUpdate update(
            List<MapEntry> added, List<MapEntry> removed, List<String> cleared) {
        return new MapUpdate(added, removed, cleared, 1 << 20);
    }

    private static <T> Consumer<@Nullable T> onlyOnce(Consumer<@Nullable T> listener) {
        boolean[] isCalled = {false};
        return value -> {
            if (!isCalled[0]) {
                isCalled[0] = true;
                listener.accept(value);
            }
        };
    }
}
