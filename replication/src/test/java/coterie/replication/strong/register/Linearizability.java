package coterie.replication.strong.register;

import java.util.HashSet;
import java.util.List;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/**
 * Whether {@link SequentialOrderSearch} finds an order that explains the answers of one register.
 */
public final class Linearizability {

    /** What a request was shown that was rejected for its token. */
    public static final long FENCED = -1;

    /**
     * One request.
     *
     * @param writeId the name of the write, or 0 for a read
     * @param token of the lock with which it came, or 0
     * @param response null where nobody heard of an answer
     */
    public record Request(
            long writeId,
            ModelOperation operation,
            long token,
            long startTime,
            @Nullable ObservedResponse response) {}

    /** What it asks for. */
    public sealed interface ModelOperation {
        enum Read implements ModelOperation {
            READ
        }

        enum Put implements ModelOperation {
            PUT
        }

        enum Delete implements ModelOperation {
            DELETE
        }

        enum PutIfAbsent implements ModelOperation {
            PUT_IF_ABSENT
        }

        record PutIfUnchanged(long expectedWriteId) implements ModelOperation {}

        /**
         * Nothing but to record a token. A request with one does so some time before it takes
         * effect, and maybe where it never does; of all with the same token the first is enough.
         */
        enum RecordToken implements ModelOperation {
            RECORD_TOKEN
        }
    }

    /**
     * How it ended.
     *
     * @param succeeded whether a write took effect
     * @param observedWriteId the write whose value a read or a rejection showed, 0 for none, or
     *     {@link #FENCED}
     */
    public record ObservedResponse(long endTime, boolean succeeded, long observedWriteId) {}

    private record ModelState(long value, long token) {}

    private Linearizability() {}

    public static boolean isLinearizable(List<Request> history) {
        Set<Long> observedWriteIds = new HashSet<>();
        long lowestFencedToken = Long.MAX_VALUE;
        for (Request request : history) {
            ObservedResponse response = request.response();
            observedWriteIds.add(response == null ? 0 : response.observedWriteId());
            lowestFencedToken =
                    isFenced(request)
                            ? Math.min(lowestFencedToken, request.token())
                            : lowestFencedToken;
            if (request.operation()
                    instanceof ModelOperation.PutIfUnchanged(long expectedWriteId)) {
                observedWriteIds.add(expectedWriteId);
            }
        }
        long tokenThreshold = lowestFencedToken;
        List<SequentialOrderSearch.Step<ModelState>> steps =
                history.stream()
                        .filter(request ->
                                request.operation() instanceof ModelOperation.RecordToken
                                        ? request.token() > tokenThreshold
                                        : isRelevant(request, observedWriteIds))
                        .map(Linearizability::step)
                        .toList();
        return SequentialOrderSearch.hasValidOrder(steps, new ModelState(0, 0));
    }

    private static boolean isFenced(Request request) {
        ObservedResponse response = request.response();
        return response != null && response.observedWriteId() == FENCED;
    }

    /**
     * Whether it may explain an answer. A value that nobody saw, by a write of which nobody knows
     * how it ended, makes possible nothing that is not so without it.
     */
    private static boolean isRelevant(Request request, Set<Long> observedWriteIds) {
        return request.response() != null
                || request.operation() instanceof ModelOperation.Delete
                || (request.writeId() != 0 && observedWriteIds.contains(request.writeId()));
    }

    private static SequentialOrderSearch.Step<ModelState> step(Request request) {
        ObservedResponse response = request.response();
        // Deletes of unknown outcome with one token are alike.
        boolean isInterchangeable =
                response == null && request.operation() instanceof ModelOperation.Delete;
        return new SequentialOrderSearch.Step<>(
                request.startTime(),
                response == null ? SequentialOrderSearch.NEVER : response.endTime(),
                before -> effect(request, before),
                isInterchangeable ? request.token() : null);
    }

    private static @Nullable ModelState effect(Request request, ModelState before) {
        boolean hasStaleToken = request.token() != 0 && request.token() < before.token();
        long newValue = hasStaleToken ? before.value() : valueAfter(request, before.value());
        return newValue >= 0 && hasStaleToken == isFenced(request)
                ? new ModelState(newValue, Math.max(before.token(), request.token()))
                : null;
    }

    /**
     * The write whose value stands afterwards, 0 for none, or -1 where the answer is impossible.
     */
    private static long valueAfter(Request request, long value) {
        boolean isConditionMet =
                switch (request.operation()) {
                    case ModelOperation.Read _ -> false;
                    case ModelOperation.Put _,
                            ModelOperation.Delete _,
                            ModelOperation.RecordToken _ ->
                            true;
                    case ModelOperation.PutIfAbsent _ -> value == 0;
                    case ModelOperation.PutIfUnchanged(long expectedWriteId) ->
                            value != 0 && value == expectedWriteId;
                };
        ObservedResponse response = request.response();
        boolean succeeds = response == null || response.succeeded();
        if (succeeds) {
            long written =
                    switch (request.operation()) {
                        case ModelOperation.Delete _ -> 0;
                        case ModelOperation.RecordToken _ -> value;
                        case ModelOperation.Read _,
                                ModelOperation.Put _,
                                ModelOperation.PutIfAbsent _,
                                ModelOperation.PutIfUnchanged _ ->
                                request.writeId();
                    };
            return isConditionMet ? written : -1;
        }
        return !isConditionMet && response != null && response.observedWriteId() == value
                ? value
                : -1;
    }
}
