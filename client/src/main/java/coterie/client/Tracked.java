package coterie.client;

import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.function.Function;

/**
 * The result of {@link Bucket#tracked} or {@link MapBucket#tracked}.
 *
 * @param result what the writes returned, which is null for the update of a map
 * @param resent whether a write was sent again after an unknown outcome. Its earlier attempt may
 *     take effect too, even after later writes or a delete.
 */
public record Tracked<R>(R result, boolean resent) {

    /** Runs writes that report their resends to the given listener. */
    static <R> CompletableFuture<Tracked<R>> of(Function<Runnable, CompletableFuture<R>> writes) {
        AtomicBoolean resent = new AtomicBoolean();
        return writes.apply(() -> resent.set(true))
                .thenApply(result -> new Tracked<>(result, resent.get()));
    }
}
