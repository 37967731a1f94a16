package coterie.storage;

import static org.assertj.core.api.Assertions.assertThat;

import coterie.storage.binary.Input;
import coterie.storage.binary.MalformedException;
import coterie.storage.binary.Output;
import coterie.storage.codec.VersionCodec;
import coterie.storage.map.MapEntry;
import coterie.storage.map.MapUpdate;
import coterie.storage.map.SeenCounters;
import coterie.storage.row.RecordLookup;
import coterie.storage.row.ReplicatedRecord;
import coterie.storage.row.StoredRecord;
import coterie.storage.update.Change;
import coterie.storage.update.CoordinatedWrite;
import coterie.storage.update.ExpireValues;
import coterie.storage.update.MapWrite;
import coterie.storage.update.Merge;
import coterie.storage.update.Observation;
import coterie.storage.update.Purge;
import coterie.storage.update.RemovalPolicy;
import coterie.storage.update.SiblingLimits;
import coterie.storage.update.Update;
import coterie.storage.version.Attempt;
import coterie.storage.version.CausalContext;
import coterie.storage.version.Content;
import coterie.storage.version.Dot;
import coterie.storage.version.MapPatch;
import coterie.storage.version.PackedEntries;
import coterie.storage.version.PartialSiblings;
import coterie.storage.version.Sibling;
import coterie.storage.version.Siblings;
import coterie.storage.version.SiblingsDelta;
import coterie.storage.version.Tombstone;
import coterie.storage.version.Value;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.SplittableRandom;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.stream.IntStream;
import org.jspecify.annotations.Nullable;

/**
 * A random history of one key on three replicas and a fallback, with the real updates. Any attempt
 * runs on any node at any later time, or never. The checks use neither tags nor cancellations to
 * decide what a read should return.
 */
final class ResendHistory {

    /**
     * Faults of the client or of the purge proof. The simulator's {@code planted-faults.txt} has
     * those of the storage.
     */
    enum Fault {
        NONE,
        ACCEPTS_EARLIER_RESPONSE,
        SHARED_ID,
        PRUNES_EARLY,
        PRUNES_BESIDE_HINT,
        ATTEMPT_AFTER_PRUNING
    }

    private enum Kind {
        PUT,
        REPEAT,
        OVERWRITE,
        DELETE,
        ADD,
        ASSIGN,
        CLEAR_AND_ADD,
        REMOVE
    }

    private static final int STEPS = 45;
    private static final int MAX_REQUESTS = 5;
    private static final int MAX_ATTEMPTS = 3;
    private static final long EXPIRY_MILLIS = 10;
    private static final MapEntry ELEMENT = MapEntry.element("set", "x");

    private record Request(int index, Kind kind, @Nullable CausalContext context) {
        boolean hasValue() {
            return kind != Kind.DELETE && kind != Kind.REMOVE;
        }

        boolean hasSeen(Dot dot) {
            return context != null && context.covers(dot);
        }
    }

    private record Sending(Request request, int number) {}

    /**
     * @param absorbed the live values that it replaced, although its client had not seen them
     */
    private record Effect(Sending sending, Sibling sibling, List<Dot> absorbed) {}

    private final SplittableRandom random;
    private final Fault fault;
    private final boolean isMap;
    private final int firstAttemptsFromStep;
    private final List<MapReplica> nodes =
            IntStream.rangeClosed(1, 4).mapToObj(MapReplica::new).toList();
    private final List<MapReplica> replicas = nodes.subList(0, 3);
    private final MapReplica fallback = nodes.getLast();
    private final List<Request> requests = new ArrayList<>();
    private final List<Sending> inFlight = new ArrayList<>();
    private final List<CausalContext> responses = new ArrayList<>(List.of(CausalContext.EMPTY));
    private final Map<Dot, Effect> effects = new TreeMap<>();
    private final Set<Dot> expired = new TreeSet<>();
    private CausalContext proven = CausalContext.EMPTY;
    private long nowMillis = 1;

    ResendHistory(long seed, Fault fault) {
        this.random = new SplittableRandom(seed);
        this.fault = fault;
        this.isMap = random.nextInt(3) == 0;
        this.firstAttemptsFromStep = random.nextInt(3) == 0 ? STEPS - 10 : 0;
    }

    void run() {
        if (isMap && random.nextBoolean()) {
            replicas.getFirst()
                    .update(
                            MapReplica.adding(
                                    IntStream.range(0, PackedEntries.MIN_ENTRIES)
                                            .mapToObj(i -> MapEntry.flag("f" + i))
                                            .toArray(MapEntry[]::new)));
            MapReplica.mergeAll(replicas.toArray(MapReplica[]::new));
        }
        List<MapReplica> connected = random.nextBoolean() ? nodes : replicas;
        begin();
        for (int step = 0; step < STEPS; step++) {
            switch (random.nextInt(12)) {
                case 0 -> begin();
                case 1, 2, 3 -> runAttempt(step);
                case 4 -> touch();
                case 5 -> expire(step);
                case 6 -> prune();
                default -> transfer(pick(connected), pick(connected));
            }
            check();
        }
    }

    private <T> T pick(List<T> choices) {
        return choices.get(random.nextInt(choices.size()));
    }

    private static Siblings read(List<MapReplica> sources) {
        return sources.stream().map(MapReplica::siblings).reduce(Siblings.NONE, Siblings::merge);
    }

    private void begin() {
        if (requests.size() == MAX_REQUESTS) {
            return;
        }
        Kind kind =
                pick(
                        isMap
                                ? List.of(Kind.ADD, Kind.ASSIGN, Kind.CLEAR_AND_ADD, Kind.REMOVE)
                                : List.of(
                                        Kind.PUT,
                                        Kind.PUT,
                                        Kind.REPEAT,
                                        Kind.OVERWRITE,
                                        Kind.DELETE));
        Request request =
                new Request(
                        requests.size(),
                        kind,
                        random.nextBoolean()
                                ? pick(responses)
                                : read(List.of(pick(nodes), pick(nodes))).context());
        if (request.hasValue() && random.nextBoolean()) {
            request = new Request(request.index, kind, null);
        }
        requests.add(request);
        for (int number = random.nextInt(MAX_ATTEMPTS) + 1; number > 0; number--) {
            inFlight.add(new Sending(request, number));
        }
    }

    private long idOf(Request request) {
        return fault == Fault.SHARED_ID ? 0 : request.index;
    }

    private void runAttempt(int step) {
        List<Sending> due =
                inFlight.stream()
                        .filter(sending -> sending.number > 1 || step >= firstAttemptsFromStep)
                        .toList();
        if (due.isEmpty()) {
            return;
        }
        Sending sending = pick(due);
        inFlight.remove(sending);
        Request request = sending.request;
        MapReplica node = pick(isMap ? replicas : nodes);
        if (isMap
                && request.context != null
                && !node.siblings().context().covers(request.context)) {
            node.merge(read(nodes));
        }
        Siblings before = node.siblings();
        Change change = node.apply(toUpdate(sending, before));
        if (!(change instanceof Change.Store store)) {
            assertThat(change).isEqualTo(Change.Cancelled.CANCELLED);
            return;
        }
        Siblings after = node.siblings();
        Sibling added =
                after.values().stream()
                        .filter(sibling -> !before.context().covers(sibling.dot()))
                        .findFirst()
                        .orElseThrow(() -> new AssertionError("a write has stored nothing"));
        List<Dot> absorbed =
                liveEffects(before).stream()
                        .filter(effect ->
                                !isEarlierAttempt(effect.sending, sending)
                                        || !effect.absorbed.isEmpty())
                        .map(effect -> effect.sibling.dot())
                        .filter(dot ->
                                !request.hasSeen(dot)
                                        && !Siblings.dotsOf(after.values()).contains(dot))
                        .toList();
        effects.put(
                added.dot(),
                new Effect(
                        sending,
                        added,
                        request.kind == Kind.PUT || !request.hasValue() ? List.of() : absorbed));
        before.values().stream()
                .filter(sibling -> sibling.value().isExpiredAt(nowMillis))
                .forEach(sibling -> expired.add(sibling.dot()));
        responses.add(store.clientContext());
        checkPartialForms(before, store);
    }

    private static boolean isEarlierAttempt(Sending first, Sending second) {
        return first.request.equals(second.request) && first.number < second.number;
    }

    private Update toUpdate(Sending sending, Siblings read) {
        Request request = sending.request;
        Attempt attempt = request.hasValue() ? new Attempt(idOf(request), sending.number) : null;
        if (isMap) {
            MapUpdate update =
                    switch (request.kind) {
                        case ADD -> MapReplica.adding(ELEMENT);
                        case ASSIGN ->
                                MapReplica.adding(MapEntry.register("name", "v" + request.index));
                        case CLEAR_AND_ADD ->
                                new MapUpdate(List.of(ELEMENT), List.of(), List.of("set"), 1 << 20);
                        default -> MapReplica.removing(ELEMENT);
                    };
            return new MapWrite(
                    update,
                    read,
                    Siblings.NONE,
                    request.context,
                    SeenCounters.NONE,
                    nowMillis,
                    3,
                    nowMillis,
                    nowMillis,
                    MapUpdate.MAX_ENTRIES,
                    attempt);
        }
        Value value =
                switch (request.kind) {
                    case DELETE -> Tombstone.TOMBSTONE;
                    case REPEAT -> new Content("a/b", new byte[] {-1}, EXPIRY_MILLIS);
                    default ->
                            new Content(
                                    "a/b",
                                    new byte[] {(byte) request.index},
                                    request.index % 2 == 0 ? Value.NEVER : EXPIRY_MILLIS);
                };
        return new CoordinatedWrite(
                request.context,
                value,
                nowMillis,
                3,
                new SiblingLimits(100, 1 << 20),
                false,
                CausalContext.EMPTY,
                nowMillis,
                request.kind == Kind.OVERWRITE,
                attempt,
                RemovalPolicy.LOCAL,
                Observation.NONE,
                false);
    }

    /** The commit log's patch must reproduce the record, and a replica's must act like a merge. */
    private void checkPartialForms(Siblings before, Change.Store store) {
        Siblings after = store.record().siblings();
        MapPatch logged = MapPatch.between(before, after);
        if (logged != null) {
            assertThat(List.copyOf(logged.applyTo(before).values()))
                    .isEqualTo(List.copyOf(after.values()));
        }
        PartialSiblings sent =
                store.patch() != null
                        ? store.patch()
                        : SiblingsDelta.of(
                                after, sibling -> before.context().covers(sibling.dot()));
        for (MapReplica replica : replicas) {
            Siblings filled = sent == null ? null : sent.fillInOmittedValues(replica.siblings());
            if (filled != null) {
                checkRead(filled);
                assertThat(replica.siblings().merge(filled))
                        .isEqualTo(replica.siblings().merge(after));
            }
        }
    }

    private void touch() {
        Siblings read = pick(nodes).siblings();
        Siblings touched = read.touched(Value.NEVER, nowMillis, false);
        if (touched != null) {
            pick(nodes).apply(new Merge.Touch(new ReplicatedRecord(touched, 3)));
        }
    }

    private void expire(int step) {
        if (step > STEPS / 2) {
            nowMillis = 2 * EXPIRY_MILLIS;
            pick(replicas).apply(new ExpireValues(0, nowMillis));
        }
    }

    private void transfer(MapReplica source, MapReplica target) {
        Output out = new Output();
        VersionCodec.encode(out, source.siblings());
        if (source.equals(fallback)) {
            fallback.current = RecordLookup.Missing.MISSING;
        }
        try {
            target.merge(VersionCodec.decodeSiblings(new Input(out.toBytes())));
        } catch (MalformedException e) {
            throw new AssertionError(e);
        }
    }

    /** Assumes the purge proof: the replicas agree, no hint remains, and no attempt is that old. */
    private void prune() {
        Request request = pick(requests);
        MapReplica replica = pick(replicas);
        CausalContext entry = entryOf(request, replica);
        if (!entry.isEmpty()
                && (fault == Fault.PRUNES_EARLY
                        || replicas.stream()
                                .allMatch(other -> entryOf(request, other).equals(entry)))
                && (fault == Fault.PRUNES_BESIDE_HINT || fallback.siblings().context().isEmpty())) {
            proven = proven.join(entry);
            inFlight.removeIf(sending ->
                    sending.request.equals(request) && fault != Fault.ATTEMPT_AFTER_PRUNING);
        }
        for (MapReplica pruning : random.nextBoolean() ? replicas : List.of(replica)) {
            if (!pruning.siblings().context().isEmpty()) {
                pruning.replace(pruning.siblings().withPrunedContext(proven));
            }
        }
    }

    private CausalContext entryOf(Request request, MapReplica replica) {
        return CausalContext.of(
                replica.siblings().context().vector().stream()
                        .filter(dot -> dot.actor().incarnation() == idOf(request))
                        .toList(),
                List.of());
    }

    private List<Effect> liveEffects(Siblings siblings) {
        return siblings.withoutExpired(nowMillis).values().stream()
                .filter(sibling -> !sibling.isTombstone())
                .map(sibling -> effects.get(sibling.dot()))
                .filter(Objects::nonNull)
                .toList();
    }

    private void check() {
        Siblings all = read(nodes);
        assertThat(all)
                .as("the order of merges")
                .isEqualTo(read(nodes.reversed()))
                .isEqualTo(read(nodes.subList(0, 2)).merge(read(nodes.subList(2, 4))))
                .isEqualTo(all.merge(pick(nodes).siblings()));
        checkRead(all);
        checkRead(read(List.of(pick(nodes), pick(nodes))));
        nodes.forEach(node -> checkRead(node.siblings()));
        if (all.isAbsent() && !effects.isEmpty()) {
            assertThat(Purge.hasOnlyTombstones(new StoredRecord(all, 3, null, true)))
                    .as("can purge %s", all)
                    .isTrue();
        }
        checkNoLoss(all);
    }

    private void checkRead(Siblings read) {
        for (Sibling sibling : read.values()) {
            Effect effect = effects.get(sibling.dot());
            if (effect != null && !Objects.equals(sibling.tag(), effect.sibling.tag())) {
                throw new AssertionError("the tag of " + effect + " has changed");
            }
        }
        for (Effect found : liveEffects(read)) {
            if (!found.absorbed.isEmpty() || found.sending.request.kind == Kind.OVERWRITE) {
                continue;
            }
            for (Effect known : effects.values()) {
                if (read.context().covers(known.sibling.dot())
                        && (isEarlierAttempt(found.sending, known.sending)
                                || (fault == Fault.ACCEPTS_EARLIER_RESPONSE
                                        && isEarlierAttempt(known.sending, found.sending)))) {
                    throw new AssertionError("a read that knows " + known + " returns " + found);
                }
            }
        }
    }

    /**
     * A value may go only if a writer saw it, it expired, a later attempt stands for it, or the
     * value that absorbed it is accounted for.
     */
    private void checkNoLoss(Siblings all) {
        Set<Dot> explained = new TreeSet<>(expired);
        explained.addAll(Siblings.dotsOf(all.values()));
        for (Effect effect : effects.values()) {
            effects.keySet().stream()
                    .filter(effect.sending.request::hasSeen)
                    .forEach(explained::add);
        }
        for (int round = 0; round < effects.size(); round++) {
            effects.forEach((dot, effect) ->
                    explained.addAll(explained.contains(dot) ? effect.absorbed : List.of()));
        }
        effects.forEach((dot, effect) -> {
            if (effect.sending.request.hasValue()
                    && !explained.contains(dot)
                    && effects.values().stream()
                            .noneMatch(later ->
                                    isEarlierAttempt(effect.sending, later.sending)
                                            && explained.contains(later.sibling.dot()))) {
                throw new AssertionError(effect + " is lost in " + all);
            }
        });
    }
}
