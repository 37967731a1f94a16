package coterie.dynamodb.store;

import coterie.ring.Key;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.concurrent.CompletableFuture;
import java.util.function.Supplier;

/**
 * Runs an event loop's transactions in order of arrival if they share items. Otherwise all would
 * read the same versions, and all but one would fail. This is only an optimization.
 */
final class TransactionQueue {
    /**
     * Limits the wait, so that a transaction without a quorum does not make those queued behind it
     * time out.
     */
    private static final long MAX_WAIT_NANOS = 2 * Loop.SECOND;

    private final Loop loop;
    private final Map<Key, CompletableFuture<Void>> lastByKey = new HashMap<>();

    TransactionQueue(Loop loop) {
        this.loop = loop;
    }

    <T> CompletableFuture<T> run(List<Key> keys, Supplier<CompletableFuture<T>> transaction) {
        CompletableFuture<Void> predecessorsDone =
                CompletableFuture.allOf(
                        keys.stream()
                                .map(lastByKey::get)
                                .filter(Objects::nonNull)
                                .toArray(CompletableFuture<?>[]::new));
        if (!predecessorsDone.isDone()) {
            loop.schedule(MAX_WAIT_NANOS, () -> predecessorsDone.complete(null));
        }
        CompletableFuture<Void> ended = new CompletableFuture<>();
        keys.forEach(key -> lastByKey.put(key, ended));
        return predecessorsDone
                .thenCompose(_ -> transaction.get())
                .whenComplete((_, _) -> {
                    keys.forEach(key -> lastByKey.remove(key, ended));
                    loop.post(() -> ended.complete(null));
                });
    }
}
