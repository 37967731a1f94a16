package coterie.client;

import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.function.Function;

/**
 * The result of {@link Bucket#tracked} or {@link MapBucket#tracked}.
 *
 * @param result what the writes returned, which is null for the update of a map
 * @param resent whether a write was sent again after an unknown outcome. A resend cancels the
 *     earlier attempts, but a reader may have seen one before. They can still take effect later in
 *     the cases that the manual lists under "Resent writes".
 */
public record Tracked<R>(R result, boolean resent) {

    /** Runs writes that report their resends to the given listener. */
    static <R> CompletableFuture<Tracked<R>> of(Function<Runnable, CompletableFuture<R>> writes) {
        AtomicBoolean resent = new AtomicBoolean();
        return Cancellation.write(
                Cancellation.map(
                        writes.apply(() -> resent.set(true)),
                        result -> new Tracked<>(result, resent.get())));
    }
}
