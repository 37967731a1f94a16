package coterie.dynamodb.store;

import coterie.ring.Key;
import java.util.LinkedHashMap;

/**
 * Shares a hot item fairly among the nodes that write it. Backoff after a conflict is not enough:
 * the winning node starts its next write first, and so would always win. Instead, the winner pauses
 * for long enough that another node can read and write.
 */
final class WritePacing {
    private static final int MAX_KEYS = 1_024;
    private static final long MAX_BURST_NANOS = 200 * Loop.MILLI;
    private static final long MAX_ROUND_NANOS = 100 * Loop.MILLI;

    /** After a conflict, the node pauses after each of this many successful writes. */
    private static final int PAUSES_AFTER_CONFLICT = 8;

    private final LinkedHashMap<Key, WriteBurst> burstsByKey = new LinkedHashMap<>(16, 0.75f, true);

    private static final class WriteBurst {
        long startNanos;
        long endNanos;
        int remainingPauses;

        WriteBurst(long nowNanos) {
            startNanos = nowNanos;
            endNanos = nowNanos;
        }
    }

    /**
     * Returns the pause after a round (one read and write of the item) that began at {@code
     * startNanos} and has just ended.
     */
    long pauseNanos(Loop loop, Key key, long startNanos, boolean hasConflicted) {
        long now = loop.nanos();
        long round = Math.clamp(now - startNanos, 1, MAX_ROUND_NANOS);
        WriteBurst burst = burstsByKey.computeIfAbsent(key, _ -> new WriteBurst(startNanos));
        if (burstsByKey.size() > MAX_KEYS) {
            burstsByKey.pollFirstEntry();
        }
        if (startNanos - burst.endNanos > round) {
            burst.startNanos = startNanos;
        }
        burst.endNanos = now;
        if (hasConflicted) {
            burst.remainingPauses = PAUSES_AFTER_CONFLICT;
            return loop.random().nextLong(round) / 4;
        }
        if (burst.remainingPauses == 0 && startNanos - burst.startNanos < MAX_BURST_NANOS) {
            return 0;
        }
        burst.remainingPauses = Math.max(0, burst.remainingPauses - 1);
        return 2 * round + loop.random().nextLong(2 * round);
    }
}
