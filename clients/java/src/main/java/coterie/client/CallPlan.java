package coterie.client;

import coterie.client.RequestDispatcher.Mode;
import coterie.client.internal.AttemptTag;
import java.time.Duration;
import java.util.Set;
import java.util.function.Function;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * How a request is sent.
 *
 * @param routeBy the target whose replicas are preferred
 * @param tag null if the call needs no tag, or creates its own
 * @param body null unless the body differs between attempts
 * @param poll null unless the request waits at the node
 */
record CallPlan(
        Set<Mode> modes,
        String routeBy,
        @Nullable AttemptTag tag,
        @Nullable Supplier<byte[]> body,
        @Nullable LongPoll poll) {

    /**
     * Lets each attempt wait for only the time that is left.
     *
     * @param request puts that time into the target or the body
     */
    record LongPoll(Supplier<Duration> nodeWait, Function<Duration, Request> request) {}

    static CallPlan of(Request request, Mode... modes) {
        return new CallPlan(Set.of(modes), request.target(), null, null, null);
    }

    CallPlan polling(LongPoll longPoll) {
        return new CallPlan(modes, routeBy, tag, body, longPoll);
    }

    Duration nodeWait() {
        return poll == null ? Duration.ZERO : poll.nodeWait().get();
    }
}
