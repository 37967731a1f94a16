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
     * Returns false for a delayed response from a disk that has since been replaced. A response
     * from a new disk resets the matched position.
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

    /**
     * The last item of the leader's history that the follower has on disk, or null if it has not
     * reported one.
     */
    @Nullable ItemId lastMatched() {
        return lastMatched;
    }

    public void advanceMatched(ItemId id) {
        lastMatched = lastMatched == null || lastMatched.isBefore(id) ? id : lastMatched;
    }

    /** The last item sent to the follower, or null if none has been sent. */
    public @Nullable ItemId lastSent() {
        return lastSent;
    }

    public void recordSent(@Nullable ItemId upTo, EffectsBuilder effects) {
        lastSent = upTo;
        lastRequestNanos = effects.nowNanos();
    }

    /**
     * Moves the send position back after the follower reports a gap, and returns whether it did.
     * One gap makes the follower reject every request in flight, so rejections of requests from
     * before the last rewind are ignored.
     */
    public boolean rewind(ItemId to, long sentNanos, EffectsBuilder effects) {
        if (sentNanos - rewoundNanos < 0) {
            return false;
        }
        rewoundNanos = effects.nowNanos();
        lastSent = to;
        return true;
    }

    /**
     * Records that this commit position is being sent to the follower, and returns whether it has
     * advanced.
     */
    public boolean advanceAnnouncedCommit(ItemId committed) {
        boolean isNew = announcedCommit.isBefore(committed);
        announcedCommit = committed;
        return isNew;
    }
}
