package coterie.node;

import coterie.cluster.settings.RepairSettings;
import coterie.cluster.shard.ShardContext;
import java.util.function.IntConsumer;

/** Starts anti-entropy rounds on all shards together, periodically and on demand. */
final class AntiEntropyTimer {

    private static final long NANOS_PER_MILLI = 1_000_000;

    /**
     * Each interval is randomly shortened by up to 1/8, so that nodes that started together drift
     * apart.
     */
    private static final int JITTER_DIVISOR = 8;

    /**
     * With fewer hints on a shard, it is cheap to send their records both as hints and by repair.
     */
    static final int MIN_BACKLOG_HINTS = 256;

    private final ShardContext shard;
    private final IntConsumer roundStarter;
    private int roundNumber;
    private boolean skippedLastRound;

    /**
     * @param shard the shard on whose mailbox the timer runs
     * @param roundStarter starts the round with the given number on all shards
     */
    AntiEntropyTimer(ShardContext shard, IntConsumer roundStarter) {
        this.shard = shard;
        this.roundStarter = roundStarter;
    }

    /** Schedules the next periodic round, if repair is enabled. */
    void start() {
        RepairSettings settings = shard.settings().repair();
        if (settings.enabled()) {
            long interval = settings.intervalMillis() * NANOS_PER_MILLI;
            long jitter = shard.environment().random().nextLong(interval / JITTER_DIVISOR + 1);
            shard.environment().schedule(interval - jitter, this::onIntervalElapsed);
        }
    }

    /**
     * Skips the round while a backlog of hints is being delivered, because it would send the same
     * records at a higher cost. Two consecutive rounds are never skipped, so stuck hints cannot
     * stop anti-entropy repair.
     */
    void onIntervalElapsed() {
        skippedLastRound = !skippedLastRound && isDeliveringBacklog();
        if (!skippedLastRound) {
            startRound();
        }
        start();
    }

    /** Checks only one shard, which is representative because keys are spread evenly. */
    private boolean isDeliveringBacklog() {
        return shard.engine().hintBacklogs().stream()
                .anyMatch(count ->
                        count.hints() >= MIN_BACKLOG_HINTS && shard.isResponsive(count.target()));
    }

    /** Starts a round now, and returns its number. */
    int startRound() {
        roundNumber++;
        roundStarter.accept(roundNumber);
        return roundNumber;
    }
}
