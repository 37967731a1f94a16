package coterie.replication;

import coterie.replication.shard.RepairSettings;
import coterie.replication.shard.ShardContext;
import java.util.function.IntConsumer;

/** Starts anti-entropy rounds on all shards together, periodically and on demand. */
final class AntiEntropyTimer {

    private static final long NANOS_PER_MILLI = 1_000_000;

    /** The share of the interval by which nodes that started together drift apart. */
    private static final int JITTER_DIVISOR = 8;

    /** Fewer hints on one shard are cheap to repair twice. */
    static final int MIN_BACKLOG_HINTS = 256;

    private final ShardContext shard;
    private final IntConsumer roundStarter;
    private int roundNumber;
    private boolean skippedLastRound;

    /**
     * @param shard on whose mailbox it runs
     * @param roundStarter has all shards begin the round of a number
     */
    AntiEntropyTimer(ShardContext shard, IntConsumer roundStarter) {
        this.shard = shard;
        this.roundStarter = roundStarter;
    }

    /** Begins one at each interval from now on, if that is wanted. */
    void start() {
        RepairSettings settings = shard.settings().repair();
        if (settings.enabled()) {
            long interval = settings.intervalMillis() * NANOS_PER_MILLI;
            long jitter = shard.environment().random().nextLong(interval / JITTER_DIVISOR + 1);
            shard.environment().schedule(interval - jitter, this::onIntervalElapsed);
        }
    }

    /**
     * A round would send the same records as the hints, at a higher cost. It is never skipped twice
     * in a row, so hints that are stuck cannot stop anti-entropy repair.
     */
    void onIntervalElapsed() {
        skippedLastRound = !skippedLastRound && isDeliveringBacklog();
        if (!skippedLastRound) {
            startRound();
        }
        start();
    }

    /** Keys are spread evenly, so one shard stands for all. */
    private boolean isDeliveringBacklog() {
        return shard.engine().hintBacklogs().stream()
                .anyMatch(count ->
                        count.hints() >= MIN_BACKLOG_HINTS && shard.isResponsive(count.target()));
    }

    /** Begins one now, and returns its number. */
    int startRound() {
        roundNumber++;
        roundStarter.accept(roundNumber);
        return roundNumber;
    }
}
