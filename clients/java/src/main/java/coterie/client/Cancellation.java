package coterie.client;

import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executor;
import java.util.function.Consumer;
import java.util.function.Function;
import java.util.function.Supplier;

/**
 * Passes a cancellation back to the request, which {@link CompletableFuture} does not do. Every
 * stage between a request and the future of a public method must pass it on.
 */
final class Cancellation {
    private Cancellation() {}

    /** Like {@code thenApply}, but a result that is cancelled or times out cancels its source. */
    static <A, B> CompletableFuture<B> map(CompletableFuture<A> source, Function<A, B> function) {
        CompletableFuture<B> result = source.thenApply(function);
        propagate(result, source);
        return result;
    }

    /**
     * The future that the caller of a write gets. Only cancelling it ends the write: a caller who
     * stops waiting, as with {@code completeOnTimeout}, still expects the write to take effect.
     */
    static <A> CompletableFuture<A> write(CompletableFuture<A> call) {
        CompletableFuture<A> result = call.copy();
        var _ =
                result.whenComplete((value, failure) -> {
                    if (result.isCancelled()) {
                        call.cancel(false);
                    }
                });
        return result;
    }

    /** Like {@link #map}, without a value. */
    static <A> CompletableFuture<Void> accept(CompletableFuture<A> source, Consumer<A> action) {
        CompletableFuture<Void> result = source.thenAccept(action);
        propagate(result, source);
        return result;
    }

    /**
     * Like {@code thenCompose}, but ending the result ends the current step, and starts no other.
     */
    static <A, B> CompletableFuture<B> compose(
            CompletableFuture<A> source, Function<A, CompletableFuture<B>> next) {
        return compose(source, next, CompletableFuture::failedFuture);
    }

    /** Like {@code exceptionallyCompose}, and ends like {@link #compose}. */
    static <A> CompletableFuture<A> recover(
            CompletableFuture<A> source, Function<Throwable, CompletableFuture<A>> next) {
        return compose(source, CompletableFuture::completedFuture, next);
    }

    private static <A, B> CompletableFuture<B> compose(
            CompletableFuture<A> source,
            Function<A, CompletableFuture<B>> onValue,
            Function<Throwable, CompletableFuture<B>> onFailure) {
        CompletableFuture<CompletableFuture<B>> next = new CompletableFuture<>();
        CompletableFuture<B> result = next.thenCompose(step -> step);
        propagate(result, source);
        var _ =
                source.whenComplete((value, failure) -> {
                    try {
                        if (!result.isDone()) {
                            CompletableFuture<B> step =
                                    failure == null
                                            ? onValue.apply(value)
                                            : onFailure.apply(failure);
                            propagate(result, step);
                            next.complete(step);
                        }
                    } catch (Throwable e) {
                        next.completeExceptionally(e);
                    }
                });
        return result;
    }

    /**
     * Like {@link #compose}, with the application's function between the steps. That may take long,
     * and nothing is written if the result has ended meanwhile.
     *
     * @param prepare runs on the executor, and returns the write
     */
    static <A, B> CompletableFuture<B> readThenWrite(
            CompletableFuture<A> read,
            Executor executor,
            Function<A, Supplier<CompletableFuture<B>>> prepare) {
        var prepared = read.thenApplyAsync(prepare, executor);
        propagate(prepared, read);
        return compose(prepared, Supplier::get);
    }

    /** Cancels the source once the result no longer needs it. */
    static void propagate(CompletableFuture<?> result, CompletableFuture<?> source) {
        // A callback registered directly on the result would leak, because a watch's result
        // outlives many sources. anyOf unregisters itself when the source completes.
        var _ =
                CompletableFuture.anyOf(result, source)
                        .whenComplete((value, failure) -> source.cancel(false));
    }
}
