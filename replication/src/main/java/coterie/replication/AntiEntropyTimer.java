package coterie.replication;

import coterie.replication.shard.RepairSettings;
import coterie.replication.shard.ShardContext;
import java.util.function.IntConsumer;

/** Starts anti-entropy rounds on all shards together, periodically and on demand. */
final class AntiEntropyTimer {

    private static final long NANOS_PER_MILLI = 1_000_000;

    /** The share of the interval by which nodes that started together drift apart. */
    private static final int JITTER_SHARE = 8;

    /** Fewer hints on one shard are cheap to repair twice. */
    static final int BACKLOG_HINTS = 256;

    private final ShardContext shard;
    private final IntConsumer begin;
    private int number;
    private boolean hasSkipped;

    /**
     * @param shard on whose mailbox it runs
     * @param begin has all shards begin the round of a number
     */
    AntiEntropyTimer(ShardContext shard, IntConsumer begin) {
        this.shard = shard;
        this.begin = begin;
    }

    /** Begins one at each interval from now on, if that is wanted. */
    void start() {
        RepairSettings settings = shard.settings().repair();
        if (settings.enabled()) {
            long interval = settings.intervalMillis() * NANOS_PER_MILLI;
            long jitter = shard.environment().random().nextLong(interval / JITTER_SHARE + 1);
            shard.environment().after(interval - jitter, this::intervalEnded);
        }
    }

    /**
     * A round would send the same records as the hints, at a higher cost. It is never skipped twice
     * in a row, so hints that are stuck cannot stop anti-entropy repair.
     */
    void intervalEnded() {
        hasSkipped = !hasSkipped && isDeliveringBacklog();
        if (!hasSkipped) {
            beginOne();
        }
        start();
    }

    /** Keys are spread evenly, so one shard stands for all. */
    private boolean isDeliveringBacklog() {
        return shard.engine().hintCounts().stream()
                .anyMatch(
                        count -> count.hints() >= BACKLOG_HINTS && shard.isInReach(count.target()));
    }

    /** Begins one now, and returns its number. */
    int beginOne() {
        number++;
        begin.accept(number);
        return number;
    }
}
