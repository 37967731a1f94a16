package coterie.cluster.api;

import coterie.cluster.bucket.Quorum;
import coterie.cluster.bucket.QuorumSpec;
import coterie.cluster.bucket.ReplicaCount;
import coterie.storage.update.Observation;
import coterie.storage.version.Attempt;
import org.jspecify.annotations.Nullable;

/**
 * What a client has chosen for a write. Null leaves a choice to the bucket.
 *
 * @param r the R of the read that decides what the write replaces
 * @param overwrite whether a put without a context replaces the key's values
 * @param attempt identifies the write among its resends, or null
 * @param attemptAgeMillis how long ago the first attempt was sent, or {@link #UNKNOWN_AGE}
 * @param keepsExpiry whether a value takes the expiry of the one that it replaces
 * @param observed what the read of the request's context has seen
 */
public record WriteOptions(
        @Nullable Integer n,
        @Nullable ReplicaCount w,
        Quorum.@Nullable Kind kind,
        @Nullable ReplicaCount r,
        @Nullable Boolean overwrite,
        @Nullable Attempt attempt,
        long attemptAgeMillis,
        boolean keepsExpiry,
        Observation observed) {

    public static final long UNKNOWN_AGE = -1;

    public static final WriteOptions DEFAULT = new WriteOptions(null, null, null, null, null, null);

    public WriteOptions(
            @Nullable Integer n,
            @Nullable ReplicaCount w,
            Quorum.@Nullable Kind kind,
            @Nullable ReplicaCount r,
            @Nullable Boolean overwrite,
            @Nullable Attempt attempt) {
        this(n, w, kind, r, overwrite, attempt, UNKNOWN_AGE, false, Observation.NONE);
    }

    /** An R below 1 is ignored. */
    @Override
    public @Nullable ReplicaCount r() {
        return r != null && r.resolve(1) < 1 ? null : r;
    }

    public WriteOptions withOverwrite(boolean replaces) {
        return new WriteOptions(
                n, w, kind, r, replaces, attempt, attemptAgeMillis, keepsExpiry, observed);
    }

    public WriteOptions withAttempt(@Nullable Attempt newAttempt) {
        return withAttempt(newAttempt, newAttempt == null ? UNKNOWN_AGE : attemptAgeMillis);
    }

    public WriteOptions withAttempt(@Nullable Attempt newAttempt, long ageMillis) {
        return new WriteOptions(
                n, w, kind, r, overwrite, newAttempt, ageMillis, keepsExpiry, observed);
    }

    public WriteOptions keepingExpiry() {
        return new WriteOptions(
                n, w, kind, r, overwrite, attempt, attemptAgeMillis, true, observed);
    }

    public WriteOptions withObserved(Observation seen) {
        return new WriteOptions(
                n, w, kind, r, overwrite, attempt, attemptAgeMillis, keepsExpiry, seen);
    }

    /**
     * The options of a forwarded write, whose coordinator must not apply the bucket's defaults
     * again.
     */
    public WriteOptions resolvedAs(QuorumSpec quorum) {
        ReplicaCount named = r();
        return new WriteOptions(
                quorum.n(),
                quorum.count(),
                quorum.kind(),
                named == null ? null : named.cappedAt(quorum.n()),
                overwrites(),
                attempt,
                attemptAgeMillis,
                keepsExpiry,
                observed);
    }

    public boolean overwrites() {
        return overwrite != null && overwrite;
    }
}
