package coterie.storage.core.write;

import coterie.storage.core.tables.ShardState;
import coterie.storage.table.RowChanges;
import coterie.storage.update.DotSource;
import java.util.random.RandomGenerator;
import org.jspecify.annotations.Nullable;

/**
 * The mutable state of an open shard, including the incarnation (a random id) and the counter from
 * which it issues dots (write identifiers). Only the writer thread changes it.
 */
public final class DotSequence implements DotSource {

    private final RandomGenerator random;
    private final long runId;
    private volatile long incarnation;
    private volatile ShardState state;
    private volatile boolean canKeepIncarnation;
    private boolean isIncarnationFromLastRun;
    private long sequence;

    /**
     * @param runId the random id that marks the log entries written since the shard was opened
     */
    public DotSequence(ShardState recoveredState, long runId, RandomGenerator random) {
        this.incarnation = recoveredState.incarnation();
        this.sequence = recoveredState.sequence();
        this.state = recoveredState;
        this.random = random;
        this.runId = runId;
        if (recoveredState.isCleanShutdown()) {
            isIncarnationFromLastRun = true;
        } else {
            renewIncarnation();
        }
    }

    /** See {@link coterie.storage.StorageEngine#keepIncarnation}. Thread-safe. */
    public void keepIncarnation() {
        canKeepIncarnation = true;
    }

    /**
     * Renews the previous run's incarnation unless {@link #keepIncarnation} was called. Must be
     * called before a write is coordinated.
     */
    void ensureSafeIncarnation() {
        if (isIncarnationFromLastRun && !canKeepIncarnation) {
            renewIncarnation();
        }
        isIncarnationFromLastRun = false;
    }

    @Override
    public long incarnation() {
        return incarnation;
    }

    @Override
    public long lastCounter() {
        return sequence;
    }

    @Override
    public long nextCounter() {
        return ++sequence;
    }

    @Override
    public void renewIncarnation() {
        incarnation = random.nextLong();
        isIncarnationFromLastRun = false;
    }

    /** Returns the state that the last commit stored. Thread-safe. */
    public ShardState state() {
        return state;
    }

    /**
     * Returns the state for the next commit to store.
     *
     * @param changes the commit's changes to the auxiliary tables, or null if there are none
     */
    public ShardState nextState(boolean isCleanShutdown, @Nullable RowChanges changes) {
        return new ShardState(
                incarnation,
                sequence,
                isCleanShutdown,
                state.commitNumber() + 1,
                changes == null
                        ? state.mayHaveLostData()
                        : changes.mayHaveLostData(state.mayHaveLostData()),
                runId);
    }

    public void onCommitted(ShardState committedState) {
        state = committedState;
    }
}
