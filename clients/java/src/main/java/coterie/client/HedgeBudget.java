package coterie.client;

import java.time.Duration;

/** Decides when a read is slow, and keeps hedging from doubling the load of a slow cluster. */
final class HedgeBudget {

    static final int READS_PER_HEDGE = 10;
    static final int MAX_BURST = 100;

    private static final long MIN_DELAY_NANOS = 50_000_000;
    private static final long MAX_DELAY_NANOS = 1_000_000_000;

    private int credit = MAX_BURST * READS_PER_HEDGE;
    private long meanNanos;

    synchronized void onRead(long latencyNanos) {
        credit = Math.min(credit + 1, MAX_BURST * READS_PER_HEDGE);
        meanNanos += (Math.min(latencyNanos, MAX_DELAY_NANOS) - meanNanos) / 32;
    }

    synchronized Duration delay() {
        return Duration.ofNanos(
                Math.max(MIN_DELAY_NANOS, Math.min(4 * meanNanos, MAX_DELAY_NANOS)));
    }

    synchronized boolean tryHedge() {
        if (credit < READS_PER_HEDGE) {
            return false;
        }
        credit -= READS_PER_HEDGE;
        return true;
    }
}
