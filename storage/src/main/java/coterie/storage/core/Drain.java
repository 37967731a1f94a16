package coterie.storage.core;

import coterie.storage.log.CommitLog;
import java.io.IOException;
import java.util.List;
import java.util.concurrent.atomic.AtomicInteger;
import org.jspecify.annotations.Nullable;

/**
 * Brings what is synced in the commit log into the tables: sorted, in short transactions beside the
 * writer, whose syncs would wait behind a long one. The last of them stores the shard's state, and
 * only then are the log's entries not needed any more: after a crash in between they are all
 * brought in again.
 *
 * <p>The writer alone calls it. A commit that fails is tried once more, and where the disk is full
 * again and again, since what it holds is safe in the log; any other fault ends the shard.
 */
final class Drain {

    /** How long a full disk is left alone before it is asked again. */
    private static final long PAUSE_NANOS = 1_000_000_000L;

    /**
     * The rows of a transaction; each takes about a page, so that a disk has them in milliseconds.
     */
    static final int PIECE_ROWS = 128;

    private static final int PAGE_BYTES = 4 << 10;

    /**
     * How many times as fast as the writer's new records the pieces go at least, so that it never
     * has to wait.
     */
    private static final double LEAD = 2;

    private final Tables tables;
    private final CommitLog log;
    private final Layers layers;
    private final Room room;
    private final Host host;
    private final int pieceRows;
    private @Nullable Generation generation;
    private Host.@Nullable Commit running;
    private volatile long commits;
    private final AtomicInteger flushes = new AtomicInteger();
    private volatile boolean isPartial;
    private boolean stuck;
    private long stuckSince;

    Drain(
            Tables tables,
            CommitLog log,
            Layers layers,
            Room room,
            Host host,
            long commits,
            long overlayBytes) {
        // A piece writes no more pages than the overlay holds bytes for, so small shards drain in
        // pieces, too.
        this.pieceRows = Math.clamp(overlayBytes / PAGE_BYTES, 1, PIECE_ROWS);
        this.commits = commits;
        this.tables = tables;
        this.log = log;
        this.layers = layers;
        this.room = room;
        this.host = host;
    }

    /** What is frozen, and the state as of its last group. */
    private final class Generation {
        private final Overlay overlay;
        private final ShardState state;
        private @Nullable List<Overlay.Row> rows;
        private int stored;

        Generation(Overlay overlay, ShardState state) {
            this.overlay = overlay;
            this.state = state;
        }

        /** Stores the next piece, and at least up to this share of all rows. Beside the writer. */
        void store(double share) throws IOException {
            if (rows == null) {
                rows = overlay.rows();
            }
            // Set before flushes are looked at: a flush either sees this, or is seen.
            isPartial = true;
            double wanted = flushes.get() > 0 ? 1 : share;
            int end =
                    Math.min(
                            rows.size(),
                            Math.max(stored + pieceRows, (int) (wanted * rows.size())));
            boolean isLast = end == rows.size();
            List<Overlay.Row> piece = rows.subList(stored, end);
            isPartial = stored > 0 || !isLast;
            if (isLast) {
                tables.commit(piece, state);
            } else {
                tables.commitPiece(piece, state.commits());
            }
            piece.forEach(row -> overlay.surplus(-row.surplus()));
            stored = end;
            isPartial = !isLast;
        }
    }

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
        submit(false);
    }

    private void submit(boolean isAwaited) {
        Generation present = generation;
        if (present != null) {
            double share =
                    isAwaited
                            ? 1
                            : LEAD * layers.activeBytes() / Math.max(1, present.overlay.bytes());
            running = host.commit(() -> present.store(share));
        }
    }

    /** Takes note of a commit that has ended, and begins the next, or one that found no room. */
    void poll() throws IOException {
        if (hasEnded() ? awaitPiece() : running == null && mayTryAgain()) {
            submit(false);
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
        while (isBusy()) {
            if (running == null) {
                if (stuck && !mayTryAgain()) {
                    return false;
                }
                submit(true);
            }
            if (!awaitPiece()) {
                return false;
            }
        }
        return true;
    }

    private boolean awaitPiece() throws IOException {
        IOException fault = outcome();
        if (fault != null) {
            host.log().log(
                    System.Logger.Level.ERROR, "a commit failed, and is tried once more", fault);
            room.releaseReserve();
            log.shrink();
            submit(false);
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
        stuck = false;
        if (!isPartial) {
            generation = null;
            layers.thaw();
            commits = ending.state.commits();
            log.release(commits);
        }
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

    /**
     * While more flushes have begun than ended, all that is frozen goes in one piece. From any
     * thread.
     */
    void countFlushes(int more) {
        flushes.addAndGet(more);
    }

    /** The number of the last group that the tables hold. From any thread. */
    long commits() {
        return commits;
    }

    /** Whether they may hold some rows of later groups. From any thread. */
    boolean isPartial() {
        return isPartial;
    }

    /** Whether the last commit found no room. */
    boolean isStuck() {
        return stuck;
    }
}
