package coterie.replication.shard;

import coterie.replication.membership.metadata.ClusterVersion;
import coterie.ring.Key;
import coterie.storage.Change;
import coterie.storage.CommitStep;
import coterie.storage.ExpireValues;
import coterie.storage.ExpiryScan;
import coterie.storage.Page;
import coterie.storage.Slot;
import coterie.storage.UpdateListener;
import coterie.storage.UpdateOutcome;
import coterie.storage.version.Value;
import java.util.List;
import java.util.SortedMap;
import java.util.TreeMap;
import org.jspecify.annotations.Nullable;

/**
 * Frees expired values. It scans a shard's expiry index once a second, within the background
 * budget.
 */
public final class ExpiryLoop {
    /** A value is freed this long after its expiry, when every node already hides it. */
    public static final long DELETION_DELAY_MILLIS = 10_000;

    static final int PAGE_ROWS = 128;
    private static final long INTERVAL_NANOS = 1_000_000_000L;

    /**
     * The budget cost of a row. A whole page is charged as one write: at one write per row, a busy
     * node would free values more slowly than clients write them.
     */
    private static final long RECORD_COST_BYTES = 64;

    private static final long REGISTER_COST_BYTES = 1_024;

    private final ShardContext shard;
    private final boolean isForStrongKeys;
    private final Handler handler;
    private boolean isStarted;
    private volatile long overdueMillis;

    /** Frees the values of one page. */
    @FunctionalInterface
    public interface Handler {
        /** Runs {@code onDone} whether or not it succeeds. Rows that remain are retried. */
        void free(List<ExpiryScan.Entry> rows, long untilMillis, Runnable onDone);
    }

    public ExpiryLoop(ShardContext shard, boolean isForStrongKeys, Handler handler) {
        this.shard = shard;
        this.isForStrongKeys = isForStrongKeys;
        this.handler = handler;
    }

    /** The loop for ordinary keys, which frees each page in one commit. */
    public static ExpiryLoop forOrdinaryKeys(ShardContext shard) {
        return new ExpiryLoop(
                shard, false, (rows, until, onDone) -> freeRecords(shard, rows, until, onDone));
    }

    private static void freeRecords(
            ShardContext shard, List<ExpiryScan.Entry> rows, long untilMillis, Runnable onDone) {
        // The index may have several rows for a key, but a commit may change each key only once.
        SortedMap<Key, CommitStep> steps = new TreeMap<>();
        int[] completed = {0};
        UpdateListener listener =
                outcome -> {
                    if (outcome instanceof UpdateOutcome.Durable(Change.Store _)) {
                        shard.recordEvent(Event.RECORD_EXPIRED);
                    }
                    if (++completed[0] == steps.size()) {
                        onDone.run();
                    }
                };
        for (ExpiryScan.Entry row : rows) {
            steps.putIfAbsent(
                    row.key(),
                    new CommitStep(
                            new Slot.LocalReplica(row.key()),
                            new ExpireValues(row.expiresAtMillis(), untilMillis),
                            listener));
        }
        shard.engine().update(List.copyOf(steps.values()));
    }

    /** Starts the loop, unless it is running or no value can have an expiry yet. */
    public void startIfSupported() {
        if (!isStarted && shard.rings().metadata().supports(ClusterVersion.V0_3)) {
            isStarted = true;
            schedulePass();
        }
    }

    /** How long the oldest row had been due at the last scan, or 0. Thread-safe. */
    public long overdueMillis() {
        return overdueMillis;
    }

    private void schedulePass() {
        shard.environment().scheduleAligned(INTERVAL_NANOS, this::runPass);
    }

    private void runPass() {
        long nowMillis =
                shard.engine().mayHaveExpiringValues()
                        ? shard.clusterClock().trustedMillisOrRequestGrant()
                        : Value.NO_TIME;
        if (nowMillis == Value.NO_TIME) {
            schedulePass();
        } else {
            scan(nowMillis - DELETION_DELAY_MILLIS, null);
        }
    }

    private void scan(long untilMillis, ExpiryScan.@Nullable Entry after) {
        shard.engine()
                .scan(
                        new ExpiryScan(isForStrongKeys, untilMillis, after, PAGE_ROWS),
                        page -> {
                            if (page == null) {
                                schedulePass();
                            } else if (page.entries().isEmpty()) {
                                overdueMillis = 0;
                                schedulePass();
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
                                - DELETION_DELAY_MILLIS
                                - rows.getFirst().expiresAtMillis());
        ExpiryScan.Entry resume = page.resumeAfter();
        handler.free(
                rows,
                untilMillis,
                () -> {
                    long pauseNanos =
                            shard.budget()
                                    .spendOnWrite(
                                            rows.size()
                                                    * (isForStrongKeys
                                                            ? REGISTER_COST_BYTES
                                                            : RECORD_COST_BYTES));
                    shard.environment()
                            .schedule(
                                    pauseNanos,
                                    resume == null
                                            ? this::schedulePass
                                            : () -> scan(untilMillis, resume));
                });
    }
}
