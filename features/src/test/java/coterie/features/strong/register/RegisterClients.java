package coterie.features.strong.register;

import coterie.cluster.register.Condition;
import coterie.cluster.register.FencingToken;
import coterie.cluster.register.RegisterOperation;
import coterie.cluster.register.RegisterResult;
import coterie.cluster.register.RegisterState;
import coterie.cluster.register.Version;
import coterie.features.strong.register.Linearizability.ModelOperation;
import coterie.features.strong.register.Linearizability.ObservedResponse;
import coterie.features.strong.register.Linearizability.Request;
import coterie.storage.version.Content;
import coterie.storage.version.Tombstone;
import java.util.ArrayList;
import java.util.List;
import java.util.SplittableRandom;
import java.util.TreeMap;
import org.jspecify.annotations.Nullable;

/** The clients of the register simulation. Records their requests and responses as a history. */
final class RegisterClients {

    private final RegisterCluster cluster;
    private final TreeMap<Long, TrackedRequest> requests = new TreeMap<>();
    private final TreeMap<Long, Version> versions = new TreeMap<>();
    private @Nullable SplittableRandom tokenRandom;

    RegisterClients(RegisterCluster cluster) {
        this.cluster = cluster;
    }

    /** A client's request, and its response once there is one. */
    private static final class TrackedRequest {
        private final String key;
        private final ModelOperation operation;
        private final long writeId;
        private final long token;
        private final long startTime;
        private @Nullable ObservedResponse response;
        private boolean hadNoEffect;

        TrackedRequest(
                String key, ModelOperation operation, long writeId, long token, long startTime) {
            this.key = key;
            this.operation = operation;
            this.writeId = writeId;
            this.token = token;
            this.startTime = startTime;
        }
    }

    /**
     * With every fifth seed, most requests carry a fencing token, and some of those tokens are
     * stale.
     */
    void configureFencingTokens(long seed) {
        tokenRandom = seed % 5 == 4 ? new SplittableRandom(seed) : null;
    }

    private long newToken(long id) {
        SplittableRandom random = tokenRandom;
        return random == null || random.nextInt(3) == 0 ? 0 : 1 + id / 4 + random.nextInt(2);
    }

    boolean hasStarted(long id) {
        return requests.containsKey(id);
    }

    Proposal start(long id, String key, ModelOperation operation) {
        boolean isRead = operation instanceof ModelOperation.Read;
        TrackedRequest request =
                new TrackedRequest(key, operation, isRead ? 0 : id, newToken(id), cluster.time());
        requests.put(id, request);
        return proposal(id, request);
    }

    private Proposal proposal(long id, TrackedRequest request) {
        return new Proposal(toOperation(id, request), outcome -> recordResult(request, outcome));
    }

    /** A copy of a write, for a second proposer. */
    record DuplicateWrite(String key, Proposal proposal) {}

    /** Returns null unless the request is a write without a response. */
    @Nullable DuplicateWrite duplicate(long id) {
        TrackedRequest request = requests.get(id);
        return request == null || request.response != null || request.writeId == 0
                ? null
                : new DuplicateWrite(request.key, proposal(id, request));
    }

    /** A write's value is its id. */
    private static Content content(long id) {
        return new Content("text/plain", new byte[] {(byte) id});
    }

    /** The id of the write that produced the state, or 0 if there is no value. */
    static long writeIdOf(RegisterState state) {
        Content content = state.content();
        return content == null ? 0 : content.bytes()[0];
    }

    private Version newVersion(long id, String key) {
        if (!cluster.hasFault(RegisterFault.VERSIONS_RESTART_AFTER_PURGE)) {
            return new Version(1, id);
        }
        RegisterState latest = cluster.latestState(key);
        Version last = latest == null ? null : latest.version();
        return new Version(1, last == null ? 1 : last.number() + 1);
    }

    private Version versionOf(long id) {
        return versions.getOrDefault(id, new Version(1, id));
    }

    private RegisterOperation toOperation(long id, TrackedRequest request) {
        Version version = versions.computeIfAbsent(id, _ -> newVersion(id, request.key));
        FencingToken fencingToken =
                request.token == 0 ? null : new FencingToken("lock", request.token);
        Condition condition =
                switch (request.operation) {
                    case ModelOperation.PutIfAbsent _ -> Condition.Absent.ABSENT;
                    case ModelOperation.PutIfUnchanged(long expectedWriteId) ->
                            new Condition.Unchanged(versionOf(expectedWriteId));
                    case ModelOperation.Read _,
                            ModelOperation.Put _,
                            ModelOperation.Delete _,
                            ModelOperation.RecordToken _ ->
                            Condition.Always.ALWAYS;
                };
        return switch (request.operation) {
            case ModelOperation.Read _, ModelOperation.RecordToken _ ->
                    new RegisterOperation.Read(fencingToken);
            case ModelOperation.Delete _ ->
                    new RegisterOperation.Write(
                            version, condition, Tombstone.TOMBSTONE, fencingToken);
            case ModelOperation.Put _,
                    ModelOperation.PutIfAbsent _,
                    ModelOperation.PutIfUnchanged _ ->
                    new RegisterOperation.Write(version, condition, content(id), fencingToken);
        };
    }

    private void recordResult(TrackedRequest request, RegisterResult outcome) {
        if (request.response != null || request.hadNoEffect) {
            return;
        }
        switch (outcome) {
            case RegisterResult.NotDone _, RegisterResult.NoClusterTime _ ->
                    request.hadNoEffect = true;
            case RegisterResult.Unknown _ ->
                    request.hadNoEffect =
                            cluster.hasFault(RegisterFault.UNKNOWN_REPORTED_AS_NOT_DONE);
            case RegisterResult.Found _,
                    RegisterResult.ConditionFailed _,
                    RegisterResult.Fenced _,
                    RegisterResult.Written _,
                    RegisterResult.NotIncremented _,
                    RegisterResult.IdInUse _,
                    RegisterResult.CheckArchive _ ->
                    request.response = toResponse(cluster.time(), outcome);
        }
    }

    boolean hasResponse(long id) {
        TrackedRequest request = requests.get(id);
        return request != null && request.response != null;
    }

    long responseCount() {
        return requests.values().stream().filter(request -> request.response != null).count();
    }

    /** The key's requests that got a response or may have had an effect. */
    List<Request> history(String key) {
        List<Request> history = new ArrayList<>();
        TreeMap<Long, Long> firstUseByToken = new TreeMap<>();
        for (TrackedRequest request : requests.values()) {
            if (request.key.equals(key) && !request.hadNoEffect) {
                history.add(
                        new Request(
                                request.writeId,
                                request.operation,
                                request.token,
                                request.startTime,
                                request.response));
            }
            if (request.key.equals(key) && request.token != 0) {
                firstUseByToken.merge(request.token, request.startTime, Math::min);
            }
        }
        firstUseByToken.forEach((token, startTime) ->
                history.add(
                        new Request(
                                0,
                                ModelOperation.RecordToken.RECORD_TOKEN,
                                token,
                                startTime,
                                null)));
        return history;
    }

    private ObservedResponse toResponse(long endTime, RegisterResult outcome) {
        return switch (outcome) {
            case RegisterResult.Found(RegisterState state) ->
                    new ObservedResponse(endTime, false, writeIdOf(state));
            case RegisterResult.ConditionFailed failed ->
                    new ObservedResponse(endTime, false, writeIdOfVersion(failed.currentVersion()));
            case RegisterResult.Fenced _ ->
                    new ObservedResponse(endTime, false, Linearizability.FENCED);
            case RegisterResult.Written _ -> new ObservedResponse(endTime, true, 0);
            case RegisterResult.Unknown _,
                    RegisterResult.NoClusterTime _,
                    RegisterResult.NotDone _,
                    RegisterResult.NotIncremented _,
                    RegisterResult.IdInUse _,
                    RegisterResult.CheckArchive _ ->
                    throw new IllegalArgumentException("not a definite result: outcome=" + outcome);
        };
    }

    private long writeIdOfVersion(@Nullable Version version) {
        return versions.descendingKeySet().stream()
                .filter(id -> versionOf(id).equals(version))
                .findFirst()
                .orElse(0L);
    }
}
