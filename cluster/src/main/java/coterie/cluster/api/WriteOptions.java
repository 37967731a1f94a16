package coterie.cluster.api;

import coterie.cluster.bucket.Quorum;
import coterie.cluster.bucket.QuorumSpec;
import coterie.cluster.bucket.ReplicaCount;
import coterie.storage.version.Attempt;
import org.jspecify.annotations.Nullable;

/**
 * What a client has chosen for a write. Null leaves a choice to the bucket.
 *
 * @param r the R of the read that decides what the write replaces
 * @param overwrite whether a put without a context replaces the key's values
 * @param attempt lets a resend cancel the write, or null
 */
public record WriteOptions(
        @Nullable Integer n,
        @Nullable ReplicaCount w,
        Quorum.@Nullable Kind kind,
        @Nullable ReplicaCount r,
        @Nullable Boolean overwrite,
        @Nullable Attempt attempt) {

    public static final WriteOptions DEFAULT = new WriteOptions(null, null, null, null, null, null);

    /** An R below 1 is ignored. */
    @Override
    public @Nullable ReplicaCount r() {
        return r != null && r.resolve(1) < 1 ? null : r;
    }

    public WriteOptions withOverwrite(boolean replaces) {
        return new WriteOptions(n, w, kind, r, replaces, attempt);
    }

    public WriteOptions withAttempt(@Nullable Attempt newAttempt) {
        return new WriteOptions(n, w, kind, r, overwrite, newAttempt);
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
                attempt);
    }

    public boolean overwrites() {
        return overwrite != null && overwrite;
    }
}
