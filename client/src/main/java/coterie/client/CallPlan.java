package coterie.client;

import coterie.client.RequestDispatcher.Mode;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;

/**
 * How a request is sent.
 *
 * @param routeBy the target whose replicas are preferred
 * @param mayResend finds out whether a write that is not idempotent may be repeated anyway, with
 *     requests of the given mode
 * @param tag null unless the request adds a value and may be resent
 */
record CallPlan(
        Set<Mode> modes,
        String routeBy,
        Function<Mode, CompletableFuture<Boolean>> mayResend,
        @Nullable AttemptTag tag) {
    static CallPlan of(Request request, Mode... modes) {
        return new CallPlan(
                Set.of(modes),
                request.target(),
                mode -> CompletableFuture.completedFuture(false),
                null);
    }
}
