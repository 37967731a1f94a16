package coterie.storage.core;

import coterie.storage.DotSource;
import coterie.storage.table.RowChanges;
import java.util.random.RandomGenerator;
import org.jspecify.annotations.Nullable;

/** The incarnation, dot counter and other state of an open shard. Only the writer changes it. */
final class DotSequence implements DotSource {

    private final RandomGenerator random;
    private final long run;
    private volatile long incarnation;
    private volatile ShardState state;
    private volatile boolean mayKeep;
    private boolean isInherited;
    private long sequence;

    /**
     * @param run the random number of this start, which the log's entries bear
     */
    DotSequence(ShardState found, long run, RandomGenerator random) {
        this.incarnation = found.incarnation();
        this.sequence = found.sequence();
        this.state = found;
        this.random = random;
        this.run = run;
        if (found.clean()) {
            isInherited = true;
        } else {
            renew();
        }
    }

    /** See {@link coterie.storage.StorageEngine#keepIncarnation}; from any thread. */
    void keep() {
        mayKeep = true;
    }

    /** To be called before a write is coordinated. */
    void settle() {
        if (isInherited && !mayKeep) {
            renew();
        }
        isInherited = false;
    }

    @Override
    public long incarnation() {
        return incarnation;
    }

    @Override
    public long last() {
        return sequence;
    }

    @Override
    public long next() {
        return ++sequence;
    }

    @Override
    public void renew() {
        incarnation = random.nextLong();
        isInherited = false;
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
    ShardState next(boolean clean, @Nullable RowChanges changes) {
        return new ShardState(
                incarnation,
                sequence,
                clean,
                state.commits() + 1,
                changes == null ? state.startedEmpty() : changes.startedEmpty(state.startedEmpty()),
                run);
    }

    /** The commit is done that stores this. */
    void committed(ShardState stored) {
        state = stored;
    }
}
