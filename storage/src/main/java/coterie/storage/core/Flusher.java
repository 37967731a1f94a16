package coterie.storage.core;

import coterie.storage.core.SortedTables.Transaction;
import coterie.storage.log.CommitLog;
import java.io.IOException;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/**
 * Flushes the synced contents of the commit log to the tables, in key order. It uses short
 * transactions that run concurrently with the writer, because a long one would delay the writer's
 * syncs. The last transaction stores the shard's state, and only then are the log entries obsolete.
 * After a crash before that, they are all replayed.
 *
 * <p>It pauses between transactions while it is ahead of the next batch. An unpaced flush would use
 * much of a core for seconds, and requests would queue.
 *
 * <p>Only the writer calls it. A failed commit is retried once, or indefinitely if the disk is
 * full, because the data is safe in the log. Any other failure stops the shard.
 */
public final class Flusher {

    /** How long a full disk is left alone before it is asked again. */
    private static final long PAUSE_NANOS = 1_000_000_000L;

    /**
     * The rows of a transaction; each takes about a page, so that a disk has them in milliseconds.
     */
    static final int PIECE_ROWS = 128;

    public static final int PAGE_BYTES = 4 << 10;

    /**
     * How many times as fast as the next batch fills or ages the pieces go, so that the writer
     * never has to wait.
     */
    private static final double LEAD = 2;

    private final Tables tables;
    private final CommitLog log;
    private final WriteBuffers layers;
    private final ShardTrees trees;
    private final FlushTrigger backlog;
    private final DiskSpaceGuard room;
    private final EngineRuntime host;
    private final int pieceRows;
    private @Nullable Generation generation;
    private EngineRuntime.@Nullable Commit running;
    private volatile long commits;
    private final AtomicInteger flushes = new AtomicInteger();
    private volatile boolean isPartial;
    private final AtomicBoolean isWanted = new AtomicBoolean();
    private boolean canTrim;
    private boolean stuck;
    private long stuckSince;

    Flusher(
            Tables tables,
            CommitLog log,
            WriteBuffers layers,
            ShardTrees trees,
            DiskSpaceGuard room,
            EngineRuntime host,
            long commits,
            long overlayBytes) {
        // A piece writes no more pages than the overlay holds bytes for, so small shards drain in
        // pieces, too.
        this.pieceRows = Math.clamp(overlayBytes / PAGE_BYTES, 1, PIECE_ROWS);
        this.commits = commits;
        this.tables = tables;
        this.log = log;
        this.layers = layers;
        this.backlog = new FlushTrigger(layers, overlayBytes, host.random(), host.nanos());
        this.canTrim = log.canTrim();
        this.trees = trees;
        this.room = room;
        this.host = host;
    }

    /** The frozen rows, and the shard's state as of their last commit group. */
    private final class Generation {
        private final Memtable frozen;
        private final ShardState state;
        private final boolean isHurried;
        private final long begunNanos = host.nanos();

        /**
         * Goes with the first piece, and is given up if that fails, which may be for lack of room.
         */
        private @Nullable TreeCheckpoint checkpoint;

        private Memtable.@Nullable Batch batch;
        private int stored;
        private boolean hasFailed;

        Generation(Memtable frozen, ShardState state, boolean isHurried) {
            this.frozen = frozen;
            this.isHurried = isHurried;
            this.state = state;
            this.checkpoint = trees.checkpoint(state);
        }

        /** How long the next piece has time. Only between two pieces. */
        long restNanos() {
            double share = batch == null ? 0 : (double) stored / batch.size();
            if (isHurried || isWanted.get() || LEAD * backlog.fill() >= share) {
                return 0;
            }
            return begunNanos + (long) (share / LEAD * backlog.ageNanos()) - host.nanos();
        }

        /** Stores the next piece, and at least up to this share of all rows. Beside the writer. */
        void store(double share) throws IOException {
            Memtable.Batch rows = batch == null ? frozen.batch() : batch;
            batch = rows;
            // Set before flushes are looked at: a flush either sees this, or is seen.
            isPartial = true;
            int end = flushes.get() > 0 ? rows.size() : pieceEnd(rows, share);
            boolean isLast = end == rows.size();
            int from = stored;
            TreeCheckpoint unsaved = checkpoint;
            checkpoint = null;
            Consumer<Transaction> piece =
                    transaction -> {
                        if (unsaved != null) {
                            unsaved.save(transaction);
                        }
                        rows.store(from, end, transaction);
                    };
            isPartial = stored > 0 || !isLast;
            if (isLast) {
                tables.commit(piece, state);
            } else {
                tables.commitPiece(piece, state.commits());
            }
            stored = end;
            isPartial = !isLast;
        }

        /**
         * After a failure the pieces are small, whoever waits: each uses the pages again that those
         * before it have freed, where one large transaction needs new ones for all its rows. Not
         * during a backup, since LMDB then uses no page twice.
         */
        private int pieceEnd(Memtable.Batch rows, double share) {
            if (hasFailed) {
                return rows.endWithin(stored, (long) pieceRows * PAGE_BYTES);
            }
            return Math.min(rows.size(), Math.max(stored + pieceRows, (int) (share * rows.size())));
        }
    }

    /** Whether something is frozen and on its way. */
    private boolean isBusy() {
        return generation != null;
    }

    /** What has gathered for the next batch. */
    FlushTrigger backlog() {
        return backlog;
    }

    /** Has the tables take over what is in the log without a rest. From any thread. */
    void hurry() {
        isWanted.set(true);
    }

    /** How long it takes until {@link #proceed} has something to do, if nothing is written. */
    long waitNanos() {
        return canTrim
                ? Math.min(backlog.idleInNanos(host.nanos()), flushInNanos())
                : flushInNanos();
    }

    private long flushInNanos() {
        if (running != null) {
            return running.isDone() ? 0 : Long.MAX_VALUE;
        }
        if (generation != null) {
            return Math.max(0, stuck ? pauseNanos() : generation.restNanos());
        }
        if (!layers.isActive()) {
            return Long.MAX_VALUE;
        }
        return isWanted.get() ? 0 : backlog.dueNanos(host.nanos());
    }

    private long pauseNanos() {
        return stuckSince + PAUSE_NANOS - host.nanos();
    }

    /**
     * Takes note of a commit that has ended, and begins the next piece or batch where it is due.
     * Waits only where no more may gather.
     *
     * @param state as of the last group
     */
    void proceed(ShardState state) throws IOException {
        if (running != null && running.isDone()) {
            boolean _ = awaitPiece();
        }
        if (isBusy() && !stuck && backlog.isFull()) {
            boolean _ = await();
        }
        if (canTrim && backlog.idleInNanos(host.nanos()) == 0) {
            canTrim = false;
            log.trim();
        }
        if (running != null || flushInNanos() > 0) {
            return;
        }
        if (isBusy()) {
            submit(false);
        } else {
            begin(state);
        }
    }

    /** Freezes what is active, and begins to bring it into the tables. Only while not busy. */
    private void begin(ShardState state) {
        generation = new Generation(layers.freeze(), state, isWanted.getAndSet(false));
        backlog.isTaken();
        submit(false);
    }

    private void submit(boolean isAwaited) {
        Generation present = generation;
        if (present != null) {
            double share = isAwaited ? 1 : LEAD * backlog.fill();
            running = host.commit(() -> present.store(share));
        }
    }

    /**
     * Waits until what is frozen is in the tables.
     *
     * @return false if there is no room for it
     */
    private boolean await() throws IOException {
        while (isBusy()) {
            if (running == null) {
                if (stuck && pauseNanos() > 0) {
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
            host.log().log(System.Logger.Level.ERROR, "a commit failed and will be retried", fault);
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
            host.log().log(System.Logger.Level.WARNING, "the disk or LMDB's map is full", fault);
            return false;
        }
        return true;
    }

    /** How the commit has ended: with null if it is done, or there was none. */
    private @Nullable IOException outcome() throws IOException {
        EngineRuntime.Commit present = running;
        Generation ending = generation;
        if (present == null || ending == null) {
            return null;
        }
        running = null;
        try {
            present.await();
        } catch (IOException e) {
            ending.hasFailed = true;
            return e;
        }
        stuck = false;
        if (!isPartial) {
            generation = null;
            layers.thaw();
            commits = ending.state.commits();
            if (!ending.hasFailed) {
                trees.saved();
            }
            log.release(commits);
            canTrim = log.canTrim();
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
