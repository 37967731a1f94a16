package coterie.features.feed;

import java.util.ArrayList;
import java.util.Collections;
import java.util.Comparator;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.function.Consumer;
import java.util.function.ObjIntConsumer;

/**
 * Combines equal reads, because one change wakes all consumers of a key at once.
 *
 * <p>A caller never joins a read in flight, which could miss a write that completed before the
 * call. It waits for that read to end, and shares the next one. Not thread-safe.
 *
 * @param <K> equal for reads that are interchangeable
 * @param <V> the result of a read
 */
public final class SharedReads<K, V> {
    /**
     * This many callers start their read without waiting, which bounds the work that one result
     * causes.
     */
    static final int MAX_CALLERS = 64;

    private final Map<K, List<Call<V>>> waitingByKey = new HashMap<>();

    private record Call<V>(
            long timeoutNanos, Consumer<Consumer<V>> read, ObjIntConsumer<V> listener) {}

    /**
     * Runs this read, or an equal one whose timeout is at least as long.
     *
     * @param read must call its argument exactly once, and must not throw
     * @param listener receives the result, and the number of callers that share it
     */
    public void read(
            K key, long timeoutNanos, Consumer<Consumer<V>> read, ObjIntConsumer<V> listener) {
        boolean isReading = waitingByKey.containsKey(key);
        List<Call<V>> waiting = waitingByKey.computeIfAbsent(key, _ -> new ArrayList<>());
        waiting.add(new Call<>(timeoutNanos, read, listener));
        if (!isReading) {
            startNext(key, waiting);
        } else if (waiting.size() == MAX_CALLERS) {
            start(waiting, () -> {});
        }
    }

    private void startNext(K key, List<Call<V>> waiting) {
        if (waiting.isEmpty()) {
            waitingByKey.remove(key);
        } else {
            start(waiting, () -> startNext(key, waiting));
        }
    }

    private void start(List<Call<V>> waiting, Runnable onEnd) {
        List<Call<V>> calls = List.copyOf(waiting);
        waiting.clear();
        Collections.max(calls, Comparator.comparingLong(Call::timeoutNanos))
                .read()
                .accept(result -> {
                    calls.forEach(call -> call.listener().accept(result, calls.size()));
                    onEnd.run();
                });
    }
}
