package coterie.storage.core;

import coterie.storage.log.CommitLog;
import java.io.IOException;
import org.jspecify.annotations.Nullable;

/**
 * Brings what is synced in the commit log into the tables: everything at once, sorted, in one
 * transaction beside the writer, which goes on with the log. Then the log's entries up to there are
 * not needed any more.
 *
 * <p>The writer alone calls it. A commit that fails is tried once more, and where the disk is full
 * again and again, since what it holds is safe in the log; any other fault ends the shard.
 */
final class Drain {

    /** How long a full disk is left alone before it is asked again. */
    private static final long PAUSE_NANOS = 1_000_000_000L;

    private final Tables tables;
    private final CommitLog log;
    private final Layers layers;
    private final Room room;
    private final Host host;
    private @Nullable Generation generation;
    private Host.@Nullable Commit running;
    private volatile long commits;
    private boolean stuck;
    private long stuckSince;

    Drain(Tables tables, CommitLog log, Layers layers, Room room, Host host, long commits) {
        this.commits = commits;
        this.tables = tables;
        this.log = log;
        this.layers = layers;
        this.room = room;
        this.host = host;
    }

    /** What is frozen, and the state as of its last group. */
    private record Generation(Overlay overlay, ShardState state) {}

    /** Whether something is frozen and on its way. */
    boolean isBusy() {
        return generation != null;
    }

    /** Whether a commit has ended of which nobody has taken note yet. */
    boolean hasEnded() {
        Host.Commit present = running;
        return present != null && present.isDone();
    }

    /** Freezes what is active, and begins to bring it into the tables. Only while not busy. */
    void begin(ShardState state) {
        generation = new Generation(layers.freeze(), state);
        submit();
    }

    private void submit() {
        Generation present = generation;
        if (present != null) {
            running = host.commit(() -> tables.commit(present.overlay(), present.state()));
        }
    }

    /** Takes note of a commit that has ended, and tries one again that found no room. */
    void poll() throws IOException {
        if (hasEnded()) {
            await();
        } else if (running == null && mayTryAgain()) {
            submit();
        }
    }

    private boolean mayTryAgain() {
        return isBusy() && host.nanos() - stuckSince >= PAUSE_NANOS;
    }

    /**
     * Waits until what is frozen is in the tables.
     *
     * @return false if there is no room for it
     */
    boolean await() throws IOException {
        if (running == null && isBusy()) {
            if (!mayTryAgain()) {
                return false;
            }
            submit();
        }
        IOException fault = outcome();
        if (fault != null) {
            host.log().log(
                    System.Logger.Level.ERROR, "a commit failed, and is tried once more", fault);
            room.releaseReserve();
            submit();
            fault = outcome();
        }
        if (fault != null) {
            stuck = true;
            stuckSince = host.nanos();
            if (!room.explains(fault)) {
                throw fault;
            }
            host.log().log(System.Logger.Level.WARNING, "disk or map is full", fault);
            return false;
        }
        return true;
    }

    /** How the commit has ended: with null if it is done, or there was none. */
    private @Nullable IOException outcome() throws IOException {
        Host.Commit present = running;
        Generation ending = generation;
        if (present == null || ending == null) {
            return null;
        }
        running = null;
        try {
            present.await();
        } catch (IOException e) {
            return e;
        }
        generation = null;
        stuck = false;
        layers.thaw();
        commits = ending.state().commits();
        log.release(ending.state().commits());
        return null;
    }

    /**
     * Brings everything into the tables that is synced.
     *
     * @param state as of the last group
     * @return false if there is no room for it
     */
    boolean all(ShardState state) throws IOException {
        if (!await()) {
            return false;
        }
        if (!layers.isActive()) {
            return true;
        }
        begin(state);
        return await();
    }

    /** The number of the last group that the tables hold. From any thread. */
    long commits() {
        return commits;
    }

    /** Whether the last commit found no room. */
    boolean isStuck() {
        return stuck;
    }
}
