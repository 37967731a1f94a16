package coterie.http.usage;

import coterie.cluster.bucket.Quorum;
import coterie.console.UsageReport.Kind;
import coterie.console.UsageReport.Space;
import coterie.ring.Key;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * What one operation asks of the store, as the {@link UsageMeter} counts it.
 *
 * @param bucket a bucket or a table; empty for locks, and if it is not known yet
 * @param quorum null unless ordinary keys are read or written with one
 * @param hasOwnQuorum whether the request has chosen any part of the quorum
 * @param key the key that determines the replicas, or null if there is none
 * @param name the name to show, if that is not the key's; only called for a sampled operation
 * @param writtenBytes the size of the value to write
 * @param hasFailed whether it has failed even if its request succeeds
 */
public record Use(
        Space space,
        String bucket,
        Kind kind,
        @Nullable Quorum quorum,
        boolean hasOwnQuorum,
        @Nullable Key key,
        @Nullable Supplier<String> name,
        long writtenBytes,
        boolean hasFailed) {
    /** A use of a bucket as a whole. */
    public static Use of(Space space, String bucket, Kind kind) {
        return new Use(space, bucket, kind, null, false, null, null, 0, false);
    }

    public static Use of(Space space, Key key, Kind kind, long writtenBytes) {
        return new Use(space, key.bucket(), kind, null, false, key, null, writtenBytes, false);
    }

    /** A use of something that is stored under another name than its own. */
    public static Use named(
            Space space,
            String bucket,
            Kind kind,
            Key key,
            Supplier<String> name,
            long writtenBytes) {
        return new Use(space, bucket, kind, null, false, key, name, writtenBytes, false);
    }

    public Use withKey(Key newKey) {
        return new Use(
                space, bucket, kind, quorum, hasOwnQuorum, newKey, name, writtenBytes, hasFailed);
    }

    public Use withQuorum(Quorum newQuorum, boolean isOwn) {
        return new Use(space, bucket, kind, newQuorum, isOwn, key, name, writtenBytes, hasFailed);
    }

    public Use asFailed() {
        return new Use(space, bucket, kind, quorum, hasOwnQuorum, key, name, writtenBytes, true);
    }
}
