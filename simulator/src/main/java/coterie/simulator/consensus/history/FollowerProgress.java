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
    private @Nullable DiskIdentity diskIdentity;
    private @Nullable ItemId lastMatched;
    private @Nullable ItemId lastSent;
    private ItemId announcedCommit = ItemId.ZERO;
    private long lastAckedSendNanos;
    private long lastRequestNanos;
    private long rewoundNanos;

    FollowerProgress(long initialNanos) {
        lastAckedSendNanos = initialNanos;
        lastRequestNanos = initialNanos;
        rewoundNanos = initialNanos;
    }

    /**
     * Returns false for a late answer from a disk that is lost; with a new disk all that was
     * matched is void.
     */
    boolean recordResponse(DiskIdentity reportedIdentity, long sentNanos) {
        boolean isLater = sentNanos - lastAckedSendNanos > 0;
        if (diskIdentity != null && diskIdentity.incarnation() != reportedIdentity.incarnation()) {
            if (!isLater) {
                return false;
            }
            lastMatched = null;
        }
        if (isLater || diskIdentity == null) {
            diskIdentity = reportedIdentity;
            lastAckedSendNanos = sentNanos;
        }
        return true;
    }

    @Nullable DiskIdentity diskIdentity() {
        return diskIdentity;
    }

    boolean isAdmittedVoter(NodeId node, Voters voters) {
        return diskIdentity != null && diskIdentity.isAdmittedVoter(node, voters);
    }

    long lastAckedSendNanos() {
        return lastAckedSendNanos;
    }

    long lastRequestNanos() {
        return lastRequestNanos;
    }

    /** Up to where its disk has the leader's history; null until it has said so. */
    @Nullable ItemId lastMatched() {
        return lastMatched;
    }

    public void advanceMatched(ItemId id) {
        lastMatched = lastMatched == null || lastMatched.isBefore(id) ? id : lastMatched;
    }

    /** The last item that is on its way; null before any is. */
    public @Nullable ItemId lastSent() {
        return lastSent;
    }

    public void recordSent(@Nullable ItemId upTo, EffectsBuilder effects) {
        lastSent = upTo;
        lastRequestNanos = effects.nowNanos();
    }

    /**
     * Goes back after a gap, and returns whether it has: all that was sent behind one gap is
     * rejected, and counts once.
     */
    public boolean rewind(ItemId to, long sentNanos, EffectsBuilder effects) {
        if (sentNanos - rewoundNanos < 0) {
            return false;
        }
        rewoundNanos = effects.nowNanos();
        lastSent = to;
        return true;
    }

    /** Notes that it is told of this commit, and returns whether that is news. */
    public boolean advanceAnnouncedCommit(ItemId committed) {
        boolean isNew = announcedCommit.isBefore(committed);
        announcedCommit = committed;
        return isNew;
    }
}
