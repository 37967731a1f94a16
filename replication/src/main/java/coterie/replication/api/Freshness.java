package coterie.replication.api;

/**
 * What a read check has found.
 *
 * @param missedMillis the age of the oldest write that a stale read has missed, or {@link #NO_AGE}
 */
public record Freshness(Result result, long missedMillis) {

    /** A removal from a map, or a touch, has no time of its own. */
    public static final long NO_AGE = -1;

    public static final Freshness FRESH = new Freshness(Result.FRESH, NO_AGE);
    public static final Freshness UNKNOWN = new Freshness(Result.UNKNOWN, NO_AGE);

    public enum Result {
        FRESH,
        STALE,
        /** The primaries that have not replied may hold an acknowledged write. */
        UNKNOWN
    }
}
