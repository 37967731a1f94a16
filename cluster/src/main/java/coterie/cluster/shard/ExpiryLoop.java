package coterie.cluster.shard;

import coterie.cluster.environment.BackgroundBudget;
import coterie.cluster.environment.Event;
import coterie.cluster.environment.TaskGroup;
import coterie.ring.Key;
import coterie.storage.scan.ExpiryScan;
import coterie.storage.update.Change;
import coterie.storage.update.CommitStep;
import coterie.storage.update.ExpireValues;
import coterie.storage.update.Slot;
import coterie.storage.update.UpdateListener;
import coterie.storage.update.UpdateOutcome;
import coterie.storage.version.Value;
import java.util.List;
import java.util.SortedMap;
import java.util.TreeMap;

/**
 * Frees expired values. It scans a shard's expiry index once a second, within the background
 * budget.
 */
public final class ExpiryLoop {
    /** A value is freed this long after its expiry, when every node already hides it. */
    public static final long DELETION_DELAY_MILLIS = 10_000;

    static final int PAGE_ROWS = 128;
    private static final long INTERVAL_NANOS = 1_000_000_000L;

    /** Several pages of ordinary keys are freed at once, so that they share commits and syncs. */
    private static final int LOCAL_PAGES_IN_FLIGHT = 8;

    /** The budget cost of a row, apart from its write. */
    public static final long ROW_BYTES = 64;

    private final ShardContext shard;
    private final boolean isForStrongKeys;
    private final PageWindow window;
    private final Handler handler;
    private boolean isFirstPage;
    private long previousUntilMillis = Long.MIN_VALUE;
    private volatile long oldestDueMillis = Value.NEVER;

    /** Frees the values of one page, and charges the budget for them. */
    @FunctionalInterface
    public interface Handler {
        /**
         * Runs {@code onDone} whether or not it succeeds. Rows that remain are retried.
         *
         * @param previousUntilMillis the latest expiry time that the previous pass included
         */
        void free(
                List<ExpiryScan.Entry> rows,
                long untilMillis,
                long previousUntilMillis,
                Runnable onDone);
    }

    private ExpiryLoop(
            ShardContext shard, boolean isForStrongKeys, PageWindow window, Handler handler) {
        this.shard = shard;
        this.isForStrongKeys = isForStrongKeys;
        this.window = window;
        this.handler = handler;
    }

    /** The loop for ordinary keys, which frees each page in one commit. */
    public static ExpiryLoop forOrdinaryKeys(ShardContext shard) {
        return new ExpiryLoop(
                shard,
                false,
                new PageWindow(shard, () -> LOCAL_PAGES_IN_FLIGHT),
                (rows, until, _, onDone) -> freeRecords(shard, rows, until, onDone));
    }

    public static ExpiryLoop forStrongKeys(ShardContext shard, Handler handler) {
        return new ExpiryLoop(shard, true, PageWindow.forRoundTrips(shard), handler);
    }

    private static void freeRecords(
            ShardContext shard, List<ExpiryScan.Entry> rows, long untilMillis, Runnable onDone) {
        BackgroundBudget budget = shard.budget();
        long _ = budget.spend(budget.transferCostBytes(rows.size(), rows.size() * ROW_BYTES));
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

    public void start() {
        schedulePass();
    }

    /** How long the first row of the latest pass has been due, or 0. Thread-safe. */
    public long overdueMillis() {
        long dueMillis = oldestDueMillis;
        return dueMillis == Value.NEVER
                ? 0
                : Math.max(0, shard.clusterClock().millis() - DELETION_DELAY_MILLIS - dueMillis);
    }

    private void schedulePass() {
        shard.environment().scheduleAligned(INTERVAL_NANOS, this::runPass);
    }

    private void runPass() {
        if (!shard.engine().mayHaveExpiringValues()) {
            oldestDueMillis = Value.NEVER;
            schedulePass();
            return;
        }
        long nowMillis = shard.clusterClock().trustedMillisOrRequestGrant();
        if (nowMillis == Value.NO_TIME) {
            schedulePass();
        } else {
            scan(nowMillis - DELETION_DELAY_MILLIS);
        }
    }

    private void scan(long untilMillis) {
        isFirstPage = true;
        TaskGroup pages =
                new TaskGroup(() -> {
                    previousUntilMillis = untilMillis;
                    schedulePass();
                });
        window.<ExpiryScan.Entry, ExpiryScan.Entry>scan(
                after -> new ExpiryScan(isForStrongKeys, untilMillis, after, PAGE_ROWS),
                () -> true,
                (page, onDone) -> free(page.entries(), untilMillis, pages.add(onDone)),
                pages::close);
    }

    private void free(List<ExpiryScan.Entry> rows, long untilMillis, Runnable onDone) {
        if (isFirstPage) {
            isFirstPage = false;
            oldestDueMillis = rows.isEmpty() ? Value.NEVER : rows.getFirst().expiresAtMillis();
        }
        if (rows.isEmpty()) {
            onDone.run();
        } else {
            handler.free(rows, untilMillis, previousUntilMillis, onDone);
        }
    }
}
