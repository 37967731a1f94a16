package coterie.replication.shard;

import coterie.replication.membership.metadata.ClusterVersion;
import coterie.ring.Key;
import coterie.storage.Change;
import coterie.storage.CommitStep;
import coterie.storage.ExpiryScan;
import coterie.storage.FreeExpired;
import coterie.storage.Page;
import coterie.storage.Slot;
import coterie.storage.UpdateListener;
import coterie.storage.UpdateOutcome;
import coterie.storage.version.Value;
import java.util.List;
import java.util.SortedMap;
import java.util.TreeMap;
import org.jspecify.annotations.Nullable;

/** Walks the due rows of a shard's expiry index each second, within the background budget. */
public final class ExpiryLoop {
    /** A value is freed this long after its expiry, when every node already hides it. */
    public static final long MARGIN_MILLIS = 10_000;

    static final int PAGE_ROWS = 128;
    private static final long INTERVAL_NANOS = 1_000_000_000L;

    /**
     * The cost of a row; a page also costs one write. If each row did, a busy node would free
     * values more slowly than clients write them.
     */
    private static final long RECORD_BYTES = 64;

    private static final long CELL_BYTES = 1_024;

    private final ShardContext shard;
    private final boolean ofCells;
    private final Handler handler;
    private boolean isStarted;
    private volatile long overdueMillis;

    /** Frees the values of one page. */
    @FunctionalInterface
    public interface Handler {
        /** Runs {@code done} whether or not it succeeds. Rows that remain are retried. */
        void free(List<ExpiryScan.Entry> rows, long untilMillis, Runnable done);
    }

    public ExpiryLoop(ShardContext shard, boolean ofCells, Handler handler) {
        this.shard = shard;
        this.ofCells = ofCells;
        this.handler = handler;
    }

    /** The loop for ordinary keys, which frees each page in one commit. */
    public static ExpiryLoop ofRecords(ShardContext shard) {
        return new ExpiryLoop(
                shard, false, (rows, until, done) -> freeRecords(shard, rows, until, done));
    }

    private static void freeRecords(
            ShardContext shard, List<ExpiryScan.Entry> rows, long untilMillis, Runnable done) {
        // A key may also have stale rows, and a commit changes each key once.
        SortedMap<Key, CommitStep> steps = new TreeMap<>();
        int[] completed = {0};
        UpdateListener listener =
                outcome -> {
                    if (outcome instanceof UpdateOutcome.Durable(Change.Store _)) {
                        shard.happened(Event.RECORD_EXPIRED);
                    }
                    if (++completed[0] == steps.size()) {
                        done.run();
                    }
                };
        for (ExpiryScan.Entry row : rows) {
            steps.putIfAbsent(
                    row.key(),
                    new CommitStep(
                            new Slot.Own(row.key()),
                            new FreeExpired(row.expiresAtMillis(), untilMillis),
                            listener));
        }
        shard.engine().update(List.copyOf(steps.values()));
    }

    /** Starts the loop, unless it is running or no value can have an expiry yet. */
    public void startIfSupported() {
        if (!isStarted && shard.rings().agreed().supports(ClusterVersion.V0_3)) {
            isStarted = true;
            awaitPass();
        }
    }

    /** How long the oldest row had been due when it was last seen, or 0. From any thread. */
    public long overdueMillis() {
        return overdueMillis;
    }

    private void awaitPass() {
        shard.environment().onBeat(INTERVAL_NANOS, this::pass);
    }

    private void pass() {
        long nowMillis =
                shard.engine().hasExpiries() ? shard.clusterClock().requireMillis() : Value.NO_TIME;
        if (nowMillis == Value.NO_TIME) {
            awaitPass();
        } else {
            scan(nowMillis - MARGIN_MILLIS, null);
        }
    }

    private void scan(long untilMillis, ExpiryScan.@Nullable Entry after) {
        shard.engine()
                .scan(
                        new ExpiryScan(ofCells, untilMillis, after, PAGE_ROWS),
                        page -> {
                            if (page == null) {
                                awaitPass();
                            } else if (page.entries().isEmpty()) {
                                overdueMillis = 0;
                                awaitPass();
                            } else {
                                free(page, untilMillis);
                            }
                        });
    }

    private void free(Page<ExpiryScan.Entry, ExpiryScan.Entry> page, long untilMillis) {
        List<ExpiryScan.Entry> rows = page.entries();
        overdueMillis =
                Math.max(
                        0,
                        shard.clusterClock().millis()
                                - MARGIN_MILLIS
                                - rows.getFirst().expiresAtMillis());
        ExpiryScan.Entry resume = page.resumeAfter();
        handler.free(
                rows,
                untilMillis,
                () -> {
                    long pauseNanos =
                            shard.budget()
                                    .spendOnWrite(
                                            rows.size() * (ofCells ? CELL_BYTES : RECORD_BYTES));
                    shard.environment()
                            .after(
                                    pauseNanos,
                                    resume == null
                                            ? this::awaitPass
                                            : () -> scan(untilMillis, resume));
                });
    }
}
