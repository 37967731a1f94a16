package coterie.features.strong.register;

import static java.nio.charset.StandardCharsets.UTF_8;

import coterie.cluster.api.Failure;
import coterie.cluster.api.StrongOutcome;
import coterie.cluster.api.StrongRequest.Change;
import coterie.cluster.register.Condition;
import coterie.cluster.register.Version;
import coterie.features.strong.register.Linearizability.ModelOperation;
import coterie.features.strong.register.Linearizability.ObservedResponse;
import coterie.features.strong.register.Linearizability.Request;
import coterie.storage.version.Content;
import coterie.storage.version.Tombstone;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.random.RandomGenerator;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * Generates random client requests for one strong key, and checks that their responses are
 * linearizable. Not thread-safe.
 */
public final class StrongHistory {

    private final List<TrackedRequest> requests = new ArrayList<>();
    private final Map<Version, Long> writeIdsByVersion = new HashMap<>();
    private final List<String> contradictions = new ArrayList<>();
    private @Nullable Version lastSeenVersion;

    /** One logical request, including its retries. A write's value is its id. */
    public static final class TrackedRequest {
        private final long id;
        private final @Nullable Change change;
        private final long startTime;
        private @Nullable StrongOutcome response;
        private long endTime;
        private int possiblyAppliedAttempts = 1;

        private TrackedRequest(long id, @Nullable Change change, long startTime) {
            this.id = id;
            this.change = change;
            this.startTime = startTime;
        }

        /** Null for a read. */
        public @Nullable Change change() {
            return change;
        }
    }

    public TrackedRequest startRead(long now) {
        return begin(null, now);
    }

    private TrackedRequest begin(@Nullable Change change, long now) {
        requests.add(new TrackedRequest(requests.size() + 1L, change, now));
        return requests.getLast();
    }

    /**
     * Starts a random request, or retries an earlier write that has a request id.
     *
     * @param withIds whether some writes have a request id
     */
    public TrackedRequest nextRandomRequest(RandomGenerator random, long now, boolean withIds) {
        if (!requests.isEmpty() && random.nextBoolean()) {
            int window = random.nextBoolean() ? Math.min(3, requests.size()) : requests.size();
            TrackedRequest earlier = requests.get(requests.size() - 1 - random.nextInt(window));
            if (earlier.change != null && earlier.change.requestId() != null) {
                earlier.possiblyAppliedAttempts++;
                return earlier;
            }
        }
        String value = Long.toString(requests.size() + 1L);
        String requestId = withIds && random.nextBoolean() ? value : null;
        Content content = new Content("text/plain", value.getBytes(UTF_8));
        Condition unchanged =
                lastSeenVersion == null
                        ? Condition.Absent.ABSENT
                        : new Condition.Unchanged(lastSeenVersion);
        return switch (random.nextInt(8)) {
            case 0 ->
                    begin(new Change(Condition.Always.ALWAYS, Tombstone.TOMBSTONE, requestId), now);
            case 1 -> begin(new Change(Condition.Always.ALWAYS, content, requestId), now);
            case 2 -> begin(new Change(Condition.Absent.ABSENT, content, requestId), now);
            case 3, 4 -> begin(new Change(unchanged, content, requestId), now);
            default -> startRead(now);
        };
    }

    /** Records the outcome of one attempt of the request. */
    public void recordOutcome(TrackedRequest request, StrongOutcome outcome, long now) {
        if (outcome instanceof Failure) {
            boolean isUnknown =
                    outcome instanceof Failure.QuorumNotMet failure
                            && failure.outcome() == Failure.Outcome.UNKNOWN;
            request.possiblyAppliedAttempts -= isUnknown ? 0 : 1;
        } else if (request.response == null) {
            request.response = outcome;
            request.endTime = now;
        } else if (!request.response.equals(outcome)) {
            contradictions.add(request.id + " got " + request.response + ", then " + outcome);
        }
        if (outcome instanceof StrongOutcome.Found found) {
            recordVersion(
                    found.version(), Long.parseLong(new String(found.content().bytes(), UTF_8)));
        } else if (outcome instanceof StrongOutcome.Changed changed && changed.version() != null) {
            recordVersion(changed.version(), request.id);
        }
    }

    private void recordVersion(Version version, long writeId) {
        lastSeenVersion = version;
        Long knownWriteId = writeIdsByVersion.get(version);
        if (knownWriteId == null
                ? writeIdsByVersion.containsValue(writeId)
                : knownWriteId != writeId) {
            contradictions.add(writeId + " and " + version + " are not one-to-one");
        }
        writeIdsByVersion.put(version, writeId);
    }

    /** The number of requests with a response other than a failure. */
    public long responseCount() {
        return requests.stream().filter(request -> request.response != null).count();
    }

    /** Describes the violations found. Empty if the history is linearizable. */
    public List<String> violations() {
        List<Request> history = requests.stream().flatMap(this::toCheckerRequest).toList();
        return Linearizability.isLinearizable(history)
                ? contradictions
                : List.of("history is not linearizable: " + history);
    }

    /** Omits a failed condition if it reports a version that cannot be attributed to a write. */
    private Stream<Request> toCheckerRequest(TrackedRequest request) {
        Long observedWriteId =
                switch (request.response) {
                    case null -> request.possiblyAppliedAttempts > 0 ? Long.valueOf(0) : null;
                    case StrongOutcome.Found found -> writeIdsByVersion.get(found.version());
                    case StrongOutcome.ConditionFailed failed ->
                            failed.currentVersion() == null
                                    ? Long.valueOf(0)
                                    : writeIdsByVersion.get(failed.currentVersion());
                    case StrongOutcome.Absent _, StrongOutcome.Changed _ -> Long.valueOf(0);
                    case StrongOutcome.RawRegister _ ->
                            throw new AssertionError("the node returned an unresolved intent");
                    case StrongOutcome.Fenced _,
                            StrongOutcome.NotIncremented _,
                            StrongOutcome.IdInUse _,
                            Failure _ ->
                            throw new AssertionError(request.id + " got " + request.response);
                };
        if (observedWriteId == null) {
            return Stream.empty();
        }
        ObservedResponse observed =
                request.response == null
                        ? null
                        : new ObservedResponse(
                                request.endTime,
                                request.response instanceof StrongOutcome.Changed,
                                observedWriteId);
        return Stream.of(
                new Request(
                        request.change == null ? 0 : request.id,
                        operationOf(request.change),
                        0,
                        request.startTime,
                        observed));
    }

    private ModelOperation operationOf(@Nullable Change change) {
        if (change == null) {
            return ModelOperation.Read.READ;
        }
        return switch (change.condition()) {
            case Condition.Always _ ->
                    change.value() instanceof Tombstone
                            ? ModelOperation.Delete.DELETE
                            : ModelOperation.Put.PUT;
            case Condition.Absent _ -> ModelOperation.PutIfAbsent.PUT_IF_ABSENT;
            case Condition.Unchanged(Version version) ->
                    new ModelOperation.PutIfUnchanged(writeIdsByVersion.getOrDefault(version, -1L));
        };
    }
}
