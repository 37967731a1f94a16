package coterie.cluster.status;

import org.jspecify.annotations.Nullable;

/**
 * What a read check has found.
 *
 * @param missedMillis the age of the oldest write that a stale read has missed, or {@link #NO_AGE}
 * @param doubt why the read may have missed a write, or null if it is certainly fresh or stale
 */
public record Freshness(Result result, long missedMillis, @Nullable Doubt doubt) {

    /** A removal from a map, or a touch, has no time of its own. */
    public static final long NO_AGE = -1;

    public static final Freshness FRESH = new Freshness(Result.FRESH, NO_AGE, null);

    public enum Result {
        FRESH,
        STALE,
        /** The check cannot rule out that the read has missed an acknowledged write. */
        UNKNOWN
    }

    public enum Doubt {
        /** The nodes that are silent or ahead could have acknowledged a write by themselves. */
        SILENT_QUORUM,
        /** In a sloppy bucket, a silent primary may be the only one that has a write. */
        SILENT_PRIMARY,
        /**
         * Some node is silent or ahead, but fewer than {@code w}. That matters only if a caller has
         * weakened a write, which its coordinator alone knows. See {@link ReadCheckReport#combine}.
         */
        WEAKER_WRITE
    }

    public static Freshness stale(long missedMillis) {
        return new Freshness(Result.STALE, missedMillis, null);
    }

    public static Freshness of(Doubt doubt) {
        return new Freshness(
                doubt == Doubt.WEAKER_WRITE ? Result.FRESH : Result.UNKNOWN, NO_AGE, doubt);
    }
}
