package coterie.client;

import coterie.client.RequestDispatcher.Mode;
import coterie.client.internal.AttemptTag;
import java.time.Duration;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.function.Function;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * How a request is sent.
 *
 * @param routeBy the target whose replicas are preferred
 * @param mayResend finds out whether a write that is not idempotent may be repeated anyway, with
 *     requests of the given mode
 * @param tag null unless the request adds a value and may be resent
 * @param poll null unless the request waits at the node
 */
record CallPlan(
        Set<Mode> modes,
        String routeBy,
        Function<Mode, CompletableFuture<Boolean>> mayResend,
        @Nullable AttemptTag tag,
        @Nullable LongPoll poll) {

    /**
     * Lets each attempt wait for only the time that is left.
     *
     * @param request puts that time into the target or the body
     */
    record LongPoll(Supplier<Duration> nodeWait, Function<Duration, Request> request) {}

    CallPlan(
            Set<Mode> modes,
            String routeBy,
            Function<Mode, CompletableFuture<Boolean>> mayResend,
            @Nullable AttemptTag tag) {
        this(modes, routeBy, mayResend, tag, null);
    }

    static CallPlan of(Request request, Mode... modes) {
        return new CallPlan(
                Set.of(modes),
                request.target(),
                mode -> CompletableFuture.completedFuture(false),
                null);
    }

    CallPlan polling(LongPoll longPoll) {
        return new CallPlan(modes, routeBy, mayResend, tag, longPoll);
    }

    Duration nodeWait() {
        return poll == null ? Duration.ZERO : poll.nodeWait().get();
    }
}
