package coterie.features.strong.lock;

/**
 * Chooses the number above which a restored cluster issues fencing tokens.
 *
 * <p>A backup cannot know the tokens that were issued after it. No lock issues one per microsecond,
 * so the time in microseconds exceeds them all.
 */
public final class FencingFloor {

    /** Keeps tokens below 2^53, up to which every JSON parser is exact. */
    public static final long MAX = 9_000_000_000_000_000L;

    /** A lock that is acquired 100 times per second needs three years for this many tokens. */
    private static final long GAP = 10_000_000_000L;

    private FencingFloor() {}

    /** The floor for a restore at this time. A clock that is behind the backup is not used. */
    public static long at(long nowMillis, long backupFloor, long backupMillis) {
        long nowMicros = nowMillis * 1_000;
        return nowMillis >= backupMillis && nowMicros > backupFloor
                ? nowMicros
                : after(backupFloor, backupMillis);
    }

    /** The floor for a restore that must depend on nothing but the backup. */
    public static long after(long backupFloor, long backupMillis) {
        return Math.max(backupFloor + GAP, backupMillis * 1_000);
    }
}
