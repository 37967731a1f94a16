package coterie.replication.quorum;

import coterie.cluster.api.KeyWrite;
import coterie.cluster.api.PutRequest;
import coterie.cluster.api.WriteOptions;
import coterie.cluster.api.WriteOutcome;
import coterie.cluster.bucket.BucketProperties;
import coterie.cluster.shard.ShardContext;
import coterie.storage.map.CounterFolding;
import coterie.storage.map.MapUpdate;
import coterie.storage.update.Change;
import coterie.storage.version.Attempt;
import coterie.storage.version.Siblings;
import coterie.storage.version.Value;
import org.jspecify.annotations.Nullable;

/**
 * Decides how a write takes effect once although its client sends it again. A resend changes
 * nothing if a majority shows that an earlier attempt has taken effect. Otherwise it cancels the
 * earlier attempts. A resend that can do neither is rejected, if it states its age.
 */
public final class ResendRules {

    public static final WriteOutcome UNSAFE =
            new WriteOutcome.Rejected(Change.UnsafeResend.UNSAFE_RESEND);

    /** The age of a resend that states none. */
    private static final long DEFAULT_AGE_MILLIS = 60_000;

    /** Covers the difference between two nodes' cluster times, and the resend's own delay. */
    private static final long AGE_MARGIN_MILLIS = 2_000;

    private ResendRules() {}

    /**
     * Leaves the request with the attempt and the receipt that can protect it.
     *
     * @param storesReceipts whether the cluster has the version 0.11
     * @return null if the request is a resend that nothing protects
     */
    static @Nullable PutRequest prepare(
            PutRequest request, BucketProperties bucket, boolean storesReceipts) {
        Attempt attempt = request.options().attempt();
        if (attempt == null
                && (storesReceipts || !(request.action() instanceof KeyWrite.UpdateMap))) {
            return request;
        }
        boolean keepsSiblings = bucket.conflict() == BucketProperties.Conflict.SIBLINGS;
        boolean replacesAll = ReadBeforeWrite.replacesAll(request, bucket);
        Attempt kept =
                keepsSiblings && !replacesAll && request.action().canBeCancelled() ? attempt : null;
        boolean isProtected = kept != null;
        KeyWrite action = request.action();
        switch (action) {
            case KeyWrite.UpdateMap(MapUpdate update)
                    when storesReceipts && update.receipt() != null ->
                    isProtected = true;
            case KeyWrite.UpdateMap(MapUpdate update) -> {
                action = new KeyWrite.UpdateMap(update.withReceipt(null));
                isProtected =
                        (isProtected || update.receipt() != null)
                                && (request.context() != null || !update.hasRemovals());
            }
            case KeyWrite.Store(Value value)
                    when storesReceipts && keepsSiblings && attempt != null -> {
                kept = attempt.describing(value, replacesAll);
                isProtected = true;
            }
            case KeyWrite.Touch _ when storesReceipts && attempt != null -> {
                kept = attempt.describing(null, false);
                isProtected = true;
            }
            default -> isProtected |= action.isDelete() && keepsSiblings && !replacesAll;
        }
        long ageMillis = request.options().attemptAgeMillis();
        if (attempt != null
                && attempt.isResend()
                && ageMillis != WriteOptions.UNKNOWN_AGE
                && (!isProtected || ageMillis > CounterFolding.RETRY_WINDOW_MILLIS)) {
            return null;
        }
        return request.withAction(action).withOptions(request.options().withAttempt(kept));
    }

    /**
     * Whether a resend that has found no earlier attempt must fail all the same. So many writes may
     * have followed that attempt, or so much time, that the key has forgotten it. Or the key's
     * context may have no room for its cancellation.
     */
    public static boolean isUnsafe(ShardContext shard, WriteOptions options, Siblings siblings) {
        Attempt attempt = options.attempt();
        if (options.attemptAgeMillis() > CounterFolding.RETRY_WINDOW_MILLIS) {
            return true;
        }
        if (attempt != null
                && options.attemptAgeMillis() != WriteOptions.UNKNOWN_AGE
                && attempt.cancellationFor(siblings.context()).isEmpty()) {
            return true;
        }
        long ageMillis =
                options.attemptAgeMillis() == WriteOptions.UNKNOWN_AGE
                        ? DEFAULT_AGE_MILLIS
                        : options.attemptAgeMillis();
        return siblings.finished()
                .hasDroppedAfter(
                        Math.max(
                                options.observed().finishedMillis(),
                                nowMillis(shard) - ageMillis - AGE_MARGIN_MILLIS));
    }

    /** The time by which finished writes are ordered. */
    static long nowMillis(ShardContext shard) {
        long millis = shard.clusterClock().millis();
        return millis == Value.NO_TIME ? shard.environment().wallMillis() : millis;
    }
}
