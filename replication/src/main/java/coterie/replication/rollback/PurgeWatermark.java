package coterie.replication.rollback;

import coterie.cluster.environment.Environment;
import coterie.replication.rollback.RollbackMessage.PurgeReport;

/**
 * The latest {@linkplain PurgeClock purge time} at which a replica stored a tombstone that has been
 * purged since. A rolled-back data directory that was current after that time already has the
 * purged tombstones of its keys, so it cannot bring their deleted values back.
 *
 * <p>Only a real purge raises the watermark, and members learn it from each other. It changes on
 * the first shard's mailbox, and may be read from any thread.
 */
public final class PurgeWatermark {

    private static final long NANOS_PER_MILLI = 1_000_000;

    /** The year 10889. A later time can only come from a faulty member, and sums could overflow. */
    private static final long MAX_MILLIS = 1L << 48;

    private final Environment environment;
    private final long startNanos;
    private long lastReadingNanos;
    private volatile long startMillis;
    private volatile PurgeClock clock;
    private volatile long millis;
    private volatile long lastPurgeWallMillis;

    PurgeWatermark(Environment environment, RunHistory history) {
        PurgeClock stored = history.purges().clock();
        long wallMillis = environment.wallMillis();
        this.environment = environment;
        this.startNanos = environment.nanos();
        this.lastReadingNanos = startNanos;
        this.millis = history.purges().watermarkMillis();
        this.startMillis =
                Math.max(
                        Math.max(wallMillis, millis),
                        Math.max(stored.millis(), history.currentAtMillis()));
        // The previous run may have stored tombstones and hints for this long after it last saved
        // the clock, so its last period must cover their timestamps too.
        long unsavedMillis = RollbackGuard.CHECKPOINT_INTERVAL_NANOS / NANOS_PER_MILLI;
        this.clock = stored.withReading(wallMillis, startMillis, unsavedMillis);
    }

    /** The watermark, or 0 if no member is known to have purged anything. */
    public long millis() {
        return millis;
    }

    /** The wall time of this node's last purge in this run, or 0. */
    public long lastPurgeWallMillis() {
        return lastPurgeWallMillis;
    }

    void onLocalPurge() {
        lastPurgeWallMillis = environment.wallMillis();
    }

    /** The current purge time. */
    public long nowMillis() {
        return startMillis + (environment.nanos() - startNanos) / NANOS_PER_MILLI;
    }

    /** The latest purge time at which this node's wall clock can have shown the given time. */
    public long toPurgeTime(long wallMillis) {
        return Math.min(nowMillis(), clock.latestAt(wallMillis));
    }

    /** Converts a purge time to this node's wall clock, as that clock is set now. */
    public long toWallTime(long purgeMillis) {
        return environment.wallMillis() - (nowMillis() - purgeMillis);
    }

    PurgeReport report() {
        return new PurgeReport(nowMillis(), millis);
    }

    /**
     * Advances purge time and the watermark to the reported ones, if those are later. Returns
     * whether the watermark has risen.
     */
    boolean merge(PurgeReport report) {
        long reportedMillis = Math.max(report.nowMillis(), report.watermarkMillis());
        if (reportedMillis > MAX_MILLIS) {
            return false;
        }
        if (reportedMillis > nowMillis()) {
            readClocks();
            long advancedMillis = startMillis + Math.max(0, reportedMillis - nowMillis());
            startMillis = advancedMillis;
            readClocks();
        }
        boolean rises = report.watermarkMillis() > millis;
        if (rises) {
            millis = report.watermarkMillis();
        }
        return rises;
    }

    /**
     * Records the current offset between the wall clock and purge time. It must be called
     * regularly, because a jump of the wall clock is known only to lie between two calls.
     */
    PurgeClock readClocks() {
        long nowNanos = environment.nanos();
        long elapsedMillis = (nowNanos - lastReadingNanos) / NANOS_PER_MILLI;
        lastReadingNanos = nowNanos;
        PurgeClock updated =
                clock.withReading(environment.wallMillis(), nowMillis(), elapsedMillis);
        clock = updated;
        return updated;
    }
}
