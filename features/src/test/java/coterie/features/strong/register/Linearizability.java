package coterie.features.strong.register;

import java.util.HashSet;
import java.util.List;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/**
 * Checks with {@link SequentialOrderSearch} whether the history of one register is linearizable.
 */
public final class Linearizability {

    /** The observed write id of a request that was rejected because of its fencing token. */
    public static final long FENCED = -1;

    /**
     * One request of the history.
     *
     * @param writeId identifies the write, or 0 for a read
     * @param token the fencing token, or 0 for none
     * @param response null if the outcome is unknown
     */
    public record Request(
            long writeId,
            ModelOperation operation,
            long token,
            long startTime,
            @Nullable ObservedResponse response) {}

    /** The operation that a request performs. */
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
         * Only records a fencing token. A request records its token before it takes effect, and may
         * do so even if it never takes effect. One such operation per token is enough, for the
         * earliest request.
         */
        enum RecordToken implements ModelOperation {
            RECORD_TOKEN
        }
    }

    /**
     * The response that the client received.
     *
     * @param succeeded whether a write took effect
     * @param observedWriteId the write whose value a read or a failed condition reported, 0 for no
     *     value, or {@link #FENCED}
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
     * Whether the request may be needed to explain a response. A write with an unknown outcome
     * whose value was never observed can be omitted.
     */
    private static boolean isRelevant(Request request, Set<Long> observedWriteIds) {
        return request.response() != null
                || request.operation() instanceof ModelOperation.Delete
                || (request.writeId() != 0 && observedWriteIds.contains(request.writeId()));
    }

    private static SequentialOrderSearch.Step<ModelState> step(Request request) {
        ObservedResponse response = request.response();
        // Deletes with an unknown outcome and the same token are interchangeable.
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
     * Returns the id of the write whose value the register has after the request, 0 for no value,
     * or -1 if the response is impossible.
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
