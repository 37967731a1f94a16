package coterie.storage.memory;

import java.util.Queue;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.function.Consumer;
import java.util.function.Supplier;
import java.util.function.ToIntFunction;

/**
 * Reuses the contexts of a native library. Their memory is outside the heap, so they must not
 * belong to a thread that could end. There are at most as many as threads have used at once.
 * Thread-safe.
 */
public final class ContextPool<C> {
    private final Queue<C> idle = new ConcurrentLinkedQueue<>();
    private final Supplier<C> create;
    private final Consumer<C> close;

    public ContextPool(Supplier<C> create, Consumer<C> close) {
        this.create = create;
        this.close = close;
    }

    /**
     * Runs a call with a context. A call that throws may leave it in any state, so it is closed.
     */
    public int run(ToIntFunction<C> call) {
        C reused = idle.poll();
        C context = reused != null ? reused : create.get();
        int result;
        try {
            result = call.applyAsInt(context);
        } catch (RuntimeException e) {
            close.accept(context);
            throw e;
        }
        idle.add(context);
        return result;
    }
}
