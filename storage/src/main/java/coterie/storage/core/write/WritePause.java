package coterie.storage.core.write;

import coterie.storage.core.memtable.ShardSnapshot;
import coterie.storage.core.runtime.EngineRuntime;
import java.util.concurrent.atomic.AtomicReference;
import java.util.function.Consumer;

/**
 * A short period in which a shard's {@link Writer} takes no updates. If the pauses of all shards of
 * a cluster overlap, their snapshots together show the cluster at one instant.
 *
 * <p>The writer itself ends the pause at its deadline, so a caller that dies cannot block writes.
 */
public final class WritePause {

    private enum State {
        REQUESTED,
        PAUSED,
        ENDED
    }

    private final AtomicReference<State> state = new AtomicReference<>(State.REQUESTED);
    private final EngineRuntime runtime;
    private final long deadlineNanos;
    private final Consumer<ShardSnapshot> onPaused;

    public WritePause(EngineRuntime runtime, long limitNanos, Consumer<ShardSnapshot> onPaused) {
        this.runtime = runtime;
        this.deadlineNanos = runtime.nanos() + limitNanos;
        this.onPaused = onPaused;
    }

    /**
     * Lets the writer continue. Thread-safe.
     *
     * @return whether the writer had paused, and has taken no update since
     */
    public boolean resume() {
        boolean wasPaused = state.getAndSet(State.ENDED) == State.PAUSED;
        runtime.wakeWriter();
        return wasPaused;
    }

    /** Returns whether the writer may take updates again. Ends the pause if it is overdue. */
    boolean endIfDue() {
        if (nanosLeft() == 0) {
            state.set(State.ENDED);
        }
        return state.get() == State.ENDED;
    }

    long nanosLeft() {
        return Math.max(0, deadlineNanos - runtime.nanos());
    }

    /** Whether the writer still has to sync its updates, and call {@link #begin}. */
    boolean isRequested() {
        return state.get() == State.REQUESTED;
    }

    void begin(ShardSnapshot snapshot) {
        if (state.compareAndSet(State.REQUESTED, State.PAUSED)) {
            onPaused.accept(snapshot);
        }
    }
}
