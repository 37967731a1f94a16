package coterie.features.strong.transaction;

import coterie.cluster.api.Failure;
import coterie.cluster.api.SnapshotOutcome;
import coterie.cluster.api.StrongKeys;
import coterie.cluster.api.StrongOutcome;
import coterie.cluster.api.StrongOutcome.Found;
import coterie.cluster.api.StrongRequest;
import coterie.cluster.api.TransactionOutcome;
import coterie.cluster.api.TransactionRequest;
import coterie.cluster.api.TransactionRequest.Part;
import coterie.cluster.register.Condition;
import coterie.cluster.register.Version;
import coterie.features.strong.register.SequentialOrderSearch;
import coterie.node.testkit.TransactionWorkload;
import coterie.ring.Key;
import coterie.storage.version.Content;
import coterie.storage.version.Tombstone;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.function.Consumer;
import java.util.random.RandomGenerator;
import org.jspecify.annotations.Nullable;

/**
 * Generates the requests of a {@link TransactionWorkload}, and checks that their responses are
 * strictly serializable. Not thread-safe.
 */
public final class TransactionHistory {

    private final TransactionWorkload workload;
    private final List<TrackedRequest> requests = new ArrayList<>();
    private final Map<Version, Long> writersByVersion = new HashMap<>();
    private final List<String> contradictions = new ArrayList<>();
    private Map<Key, Found> lastSnapshot = Map.of();
    private long clock;

    enum Kind {
        SNAPSHOT,
        TRANSACTION,
        READ,
        WRITE
    }

    /** One logical request, including its retries. */
    public final class TrackedRequest {
        private final long id = requests.size() + 1L;
        private final long startTime = ++clock;
        private final Kind kind;
        private final List<Part> parts;
        private long endTime = SequentialOrderSearch.NEVER;
        private @Nullable Object response;

        private TrackedRequest(Kind kind, List<Part> parts) {
            this.kind = kind;
            this.parts = parts;
            requests.add(this);
        }

        Kind kind() {
            return kind;
        }

        public boolean needsRetry() {
            return kind == Kind.TRANSACTION && response == null;
        }

        /** Sends the request, and records its outcome before passing it to the listener. */
        public void send(StrongKeys keys, long timeoutNanos, Consumer<Object> listener) {
            Consumer<Object> recordingListener =
                    outcome -> {
                        recordOutcome(this, outcome);
                        listener.accept(outcome);
                    };
            Part firstPart = parts.getFirst();
            StrongRequest.Action action =
                    kind == Kind.WRITE
                            ? new StrongRequest.Change(
                                    firstPart.condition(),
                                    Objects.requireNonNullElse(
                                            firstPart.newValue(), Tombstone.TOMBSTONE))
                            : StrongRequest.Read.READ;
            switch (kind) {
                case SNAPSHOT ->
                        keys.snapshot(
                                TransactionWorkload.KEYS, timeoutNanos, recordingListener::accept);
                case TRANSACTION ->
                        keys.transact(
                                new TransactionRequest("t" + id, parts, null, timeoutNanos),
                                recordingListener::accept);
                case READ, WRITE ->
                        keys.execute(
                                new StrongRequest(firstPart.key(), action, null, timeoutNanos),
                                recordingListener::accept);
            }
        }

        @Override
        public String toString() {
            return kind + " " + id + " " + parts;
        }
    }

    public TransactionHistory(TransactionWorkload workload) {
        this.workload = workload;
    }

    /** Begins a snapshot of all keys. */
    public TrackedRequest snapshot() {
        return new TrackedRequest(
                Kind.SNAPSHOT,
                TransactionWorkload.KEYS.stream()
                        .map(key -> new Part(key, Condition.Always.ALWAYS, null))
                        .toList());
    }

    /** Starts a random request. */
    public TrackedRequest nextRandomRequest(RandomGenerator random) {
        List<Part> parts = workload.nextTransaction(random, requests.size() + 1L, lastSnapshot);
        boolean mayWrite =
                workload == TransactionWorkload.MIXED && parts.getFirst().newValue() != null;
        return switch (random.nextInt(8)) {
            case 0, 1, 2 -> snapshot();
            case 3 -> new TrackedRequest(Kind.READ, parts.subList(0, 1));
            case 4 -> new TrackedRequest(mayWrite ? Kind.WRITE : Kind.READ, parts.subList(0, 1));
            default -> new TrackedRequest(Kind.TRANSACTION, parts);
        };
    }

    private void recordOutcome(TrackedRequest request, Object outcome) {
        if (outcome instanceof Failure) {
            boolean hadNoEffect =
                    outcome instanceof Failure.QuorumNotMet failure
                            && failure.outcome() == Failure.Outcome.NOTHING_DONE;
            request.response =
                    hadNoEffect && request.kind == Kind.WRITE ? outcome : request.response;
            return;
        }
        if (request.response != null && !request.response.equals(outcome)) {
            contradictions.add(request + " got " + request.response + ", then " + outcome);
        }
        request.response = outcome;
        request.endTime = Math.min(request.endTime, ++clock);
        if (outcome instanceof SnapshotOutcome.Taken snapshot) {
            lastSnapshot = snapshot.values();
            lastSnapshot
                    .values()
                    .forEach(found ->
                            recordVersion(found.version(), TransactionWorkload.writerOf(found)));
            if (!workload.satisfiesInvariant(lastSnapshot)) {
                contradictions.add(workload + " does not allow " + lastSnapshot);
            }
        } else if (outcome instanceof TransactionOutcome.Committed committed) {
            recordVersion(committed.version(), request.id);
        }
    }

    private void recordVersion(Version version, long writer) {
        Long knownWriter = writersByVersion.get(version);
        if (knownWriter == null ? writersByVersion.containsValue(writer) : knownWriter != writer) {
            contradictions.add(writer + " and " + version + " are not one-to-one");
        }
        writersByVersion.put(version, writer);
    }

    /** How many transactions are known to have committed. */
    public long committedCount() {
        return requests.stream()
                .filter(request -> request.response instanceof TransactionOutcome.Committed)
                .count();
    }

    /** Describes the violations found. Empty if the history is strictly serializable. */
    public List<String> violations() {
        List<SequentialOrderSearch.Step<Map<Key, Long>>> steps = new ArrayList<>();
        for (TrackedRequest request : requests) {
            boolean isChange = request.kind == Kind.TRANSACTION || request.kind == Kind.WRITE;
            if (request.response == null ? isChange : !(request.response instanceof Failure)) {
                steps.add(
                        new SequentialOrderSearch.Step<>(
                                request.startTime,
                                request.endTime,
                                before -> effect(request, before),
                                null));
            }
        }
        return !contradictions.isEmpty() || SequentialOrderSearch.hasValidOrder(steps, Map.of())
                ? contradictions
                : List.of(
                        "history is not strictly serializable: "
                                + requests.stream()
                                        .map(request ->
                                                "\n"
                                                        + request.startTime
                                                        + ".."
                                                        + request.endTime
                                                        + " "
                                                        + request
                                                        + ": "
                                                        + request.response)
                                        .toList());
    }

    /**
     * Returns the state after the request, or null if its response is impossible. A state maps each
     * existing key to its writer's id.
     */
    private @Nullable Map<Key, Long> effect(TrackedRequest request, Map<Key, Long> state) {
        Key firstKey = request.parts.getFirst().key();
        Object response = request.response;
        if (response == null
                || response instanceof TransactionOutcome.Committed
                || response instanceof StrongOutcome.Changed) {
            return applyWrites(request, state);
        }
        boolean isPossible =
                switch (response) {
                    case SnapshotOutcome.Taken snapshot ->
                            TransactionWorkload.KEYS.stream()
                                    .allMatch(key ->
                                            state.getOrDefault(key, 0L)
                                                    == TransactionWorkload.writerOf(
                                                            snapshot.values().get(key)));
                    case Found found ->
                            state.getOrDefault(firstKey, 0L) == TransactionWorkload.writerOf(found);
                    case StrongOutcome.Absent _ -> !state.containsKey(firstKey);
                    case StrongOutcome.ConditionFailed failed ->
                            isFailureConsistent(request, firstKey, failed, state);
                    case TransactionOutcome.Rejected(
                                    Key key,
                                    StrongOutcome.ConditionFailed failed) ->
                            isFailureConsistent(request, key, failed, state);
                    default -> false;
                };
        return isPossible ? state : null;
    }

    private @Nullable Map<Key, Long> applyWrites(TrackedRequest request, Map<Key, Long> state) {
        Map<Key, Long> after = new HashMap<>(state);
        for (Part part : request.parts) {
            if (!isConditionMet(part, state)) {
                return null;
            }
            if (part.newValue() instanceof Content) {
                after.put(part.key(), request.id);
            } else if (part.newValue() != null) {
                after.remove(part.key());
            }
        }
        return after;
    }

    private boolean isConditionMet(Part part, Map<Key, Long> state) {
        return switch (part.condition()) {
            case Condition.Always _ -> true;
            case Condition.Absent _ -> !state.containsKey(part.key());
            case Condition.Unchanged(Version version) ->
                    Objects.equals(writersByVersion.get(version), state.get(part.key()));
        };
    }

    /** A version whose value was never observed may belong to any writer. */
    private boolean isFailureConsistent(
            TrackedRequest request,
            Key key,
            StrongOutcome.ConditionFailed failed,
            Map<Key, Long> state) {
        Long writer = state.get(key);
        boolean matchesReportedVersion =
                failed.currentVersion() == null
                        ? writer == null
                        : writer != null
                                && writer.equals(
                                        writersByVersion.getOrDefault(
                                                failed.currentVersion(), writer));
        return matchesReportedVersion
                && request.parts.stream()
                        .anyMatch(part -> part.key().equals(key) && !isConditionMet(part, state));
    }
}
