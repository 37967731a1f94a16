package coterie.storage.core;

import coterie.storage.DotSource;
import coterie.storage.table.RowChanges;
import java.util.random.RandomGenerator;
import org.jspecify.annotations.Nullable;

/** The incarnation, dot counter and other state of an open shard. Only the writer changes it. */
final class DotSequence implements DotSource {

    private final RandomGenerator random;
    private final long runId;
    private volatile long incarnation;
    private volatile ShardState state;
    private volatile boolean canKeepIncarnation;
    private boolean isIncarnationFromLastRun;
    private long sequence;

    /**
     * @param runId the random number of this start, which the log's entries bear
     */
    DotSequence(ShardState recoveredState, long runId, RandomGenerator random) {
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

    /** See {@link coterie.storage.StorageEngine#keepIncarnation}; from any thread. */
    void keepIncarnation() {
        canKeepIncarnation = true;
    }

    /** To be called before a write is coordinated. */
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

    /** The state that the last commit has stored. From any thread. */
    ShardState state() {
        return state;
    }

    /**
     * What the next commit stores.
     *
     * @param changes that it brings with it, or null for none
     */
    ShardState nextState(boolean isCleanShutdown, @Nullable RowChanges changes) {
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

    /** The commit is done that stores this. */
    void onCommitted(ShardState committedState) {
        state = committedState;
    }
}
