package coterie.dynamodb.store;

import static java.util.concurrent.CompletableFuture.completedFuture;

import coterie.dynamodb.value.DynamoException;
import coterie.dynamodb.value.ErrorType;
import java.util.ArrayDeque;
import java.util.Arrays;
import java.util.Collection;
import java.util.Deque;
import java.util.concurrent.CompletableFuture;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;

/** Combinators for futures that all complete on one {@link Loop}. */
public final class Futures {
    /** How many keys one request reads or writes at a time. */
    private static final int MAX_PARALLEL = 32;

    private static final System.Logger LOG = System.getLogger("coterie.dynamodb");

    private Futures() {}

    public static CompletableFuture<Void> done() {
        return completedFuture(null);
    }

    /**
     * Runs a step for each element, several at a time. The result fails if any step fails, but only
     * after all started steps have ended.
     */
    public static <T> CompletableFuture<Void> forEach(
            Collection<T> elements, Function<T, CompletableFuture<?>> step) {
        Deque<T> waiting = new ArrayDeque<>(elements);
        CompletableFuture<?>[] workers =
                new CompletableFuture<?>[Math.min(MAX_PARALLEL, elements.size())];
        Arrays.setAll(workers, _ -> drain(waiting, step));
        return CompletableFuture.allOf(workers);
    }

    private static <T> CompletableFuture<Void> drain(
            Deque<T> waiting, Function<T, CompletableFuture<?>> step) {
        while (!waiting.isEmpty()) {
            CompletableFuture<?> running = step.apply(waiting.remove());
            if (!running.isDone() || running.isCompletedExceptionally()) {
                return running.thenCompose(_ -> drain(waiting, step));
            }
        }
        return done();
    }

    /**
     * Leaves background work running without waiting for it. Expected failures are ignored, and
     * others are logged.
     */
    public static void detach(CompletableFuture<?> work) {
        var _ = work.thenRun(() -> {}).exceptionally(Futures::logIfUnexpected);
    }

    static @Nullable Void logIfUnexpected(Throwable failure) {
        var _ = asError(failure);
        return null;
    }

    /**
     * Converts a failure to an error response. Anything but a {@link DynamoException} is a bug,
     * which is logged and fails only its own request.
     */
    public static DynamoException asError(Throwable failure) {
        if (failure instanceof DynamoException error) {
            return error;
        }
        LOG.log(System.Logger.Level.ERROR, "internal error in the DynamoDB API", failure);
        return new DynamoException(
                ErrorType.INTERNAL_SERVER_ERROR, "Internal error; see the node's log");
    }
}
