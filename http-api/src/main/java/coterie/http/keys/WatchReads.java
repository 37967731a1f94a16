package coterie.http.keys;

import coterie.features.feed.SharedReads;
import coterie.ring.Key;
import java.util.function.BiConsumer;
import java.util.function.Consumer;
import java.util.function.ObjIntConsumer;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * Lets the watches of a key share their reads. Thread-safe.
 *
 * @param <T> the result of a read
 */
final class WatchReads<T> {
    private final SharedReads<Query, Supplier<T>> reads = new SharedReads<>();

    /**
     * Everything that the result of a read depends on.
     *
     * @param options null for a strong key
     */
    record Query(Key key, @Nullable RequestHeaders options, long timeoutNanos) {
        boolean isStrong() {
            return options == null;
        }
    }

    /**
     * Calls one of the listeners, on any thread. The first also receives the number of watches that
     * share the result.
     */
    synchronized void read(
            Query query,
            BiConsumer<Long, Consumer<T>> read,
            ObjIntConsumer<T> onResult,
            Consumer<RuntimeException> onFailure) {
        reads.read(
                query,
                query.timeoutNanos(),
                listener -> {
                    try {
                        read.accept(query.timeoutNanos(), result -> complete(listener, result));
                    } catch (RuntimeException e) {
                        listener.accept(() -> {
                            throw e;
                        });
                    }
                },
                (result, sharers) -> {
                    try {
                        onResult.accept(result.get(), sharers);
                    } catch (RuntimeException e) {
                        onFailure.accept(e);
                    }
                });
    }

    private synchronized void complete(Consumer<Supplier<T>> listener, T result) {
        listener.accept(() -> result);
    }
}
