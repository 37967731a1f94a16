package coterie.simulator.consensus.history;

import coterie.consensus.Voters;
import coterie.consensus.member.EffectsBuilder;
import coterie.ring.NodeId;
import org.jspecify.annotations.Nullable;

/**
 * A leader's record of one follower's replication progress. All times are on the leader's clock,
 * because each response echoes the send time of its request.
 */
public final class FollowerProgress {
    private @Nullable DiskIdentity signature;
    private @Nullable ItemId matched;
    private @Nullable ItemId sent;
    private ItemId toldCommitted = ItemId.ZERO;
    private long echoedNanos;
    private long askedNanos;
    private long rewoundNanos;

    FollowerProgress(long longAgoNanos) {
        echoedNanos = longAgoNanos;
        askedNanos = longAgoNanos;
        rewoundNanos = longAgoNanos;
    }

    /**
     * Returns false for a late answer from a disk that is lost; with a new disk all that was
     * matched is void.
     */
    boolean heard(DiskIdentity said, long sentNanos) {
        boolean isLater = sentNanos - echoedNanos > 0;
        if (signature != null && signature.incarnation() != said.incarnation()) {
            if (!isLater) {
                return false;
            }
            matched = null;
        }
        if (isLater || signature == null) {
            signature = said;
            echoedNanos = sentNanos;
        }
        return true;
    }

    @Nullable DiskIdentity signature() {
        return signature;
    }

    boolean counts(NodeId node, Voters voters) {
        return signature != null && signature.counts(node, voters);
    }

    long echoedNanos() {
        return echoedNanos;
    }

    long askedNanos() {
        return askedNanos;
    }

    /** Up to where its disk has the leader's history; null until it has said so. */
    @Nullable ItemId matched() {
        return matched;
    }

    public void matches(ItemId stamp) {
        matched = matched == null || matched.isBefore(stamp) ? stamp : matched;
    }

    /** The last item that is on its way; null before any is. */
    public @Nullable ItemId sent() {
        return sent;
    }

    public void sent(@Nullable ItemId upTo, EffectsBuilder turn) {
        sent = upTo;
        askedNanos = turn.nowNanos();
    }

    /**
     * Goes back after a gap, and returns whether it has: all that was sent behind one gap is
     * rejected, and counts once.
     */
    public boolean rewind(ItemId to, long sentNanos, EffectsBuilder turn) {
        if (sentNanos - rewoundNanos < 0) {
            return false;
        }
        rewoundNanos = turn.nowNanos();
        sent = to;
        return true;
    }

    /** Notes that it is told of this commit, and returns whether that is news. */
    public boolean tell(ItemId committed) {
        boolean isNews = toldCommitted.isBefore(committed);
        toldCommitted = committed;
        return isNews;
    }
}
