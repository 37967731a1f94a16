package coterie.client;

import java.util.concurrent.CompletableFuture;
import java.util.function.Function;

/** Passes a cancellation back to the request, which {@link CompletableFuture} does not do. */
final class Cancellation {
    private Cancellation() {}

    /** Like {@code thenApply}, but a result that is cancelled or times out cancels its source. */
    static <A, B> CompletableFuture<B> map(CompletableFuture<A> source, Function<A, B> function) {
        CompletableFuture<B> result = source.thenApply(function);
        propagate(result, source);
        return result;
    }

    /** Cancels the source once the result no longer needs it. */
    static void propagate(CompletableFuture<?> result, CompletableFuture<?> source) {
        // A callback registered directly on the result would leak, because a watch's result
        // outlives many sources. anyOf unregisters itself when the source completes.
        var unused =
                CompletableFuture.anyOf(result, source)
                        .whenComplete((value, failure) -> source.cancel(false));
    }
}
