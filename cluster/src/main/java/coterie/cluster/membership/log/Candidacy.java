package coterie.cluster.membership.log;

import coterie.cluster.status.Health;
import coterie.ring.NodeId;
import java.util.List;
import java.util.function.Function;
import java.util.function.LongSupplier;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;

/**
 * Keeps the leadership of the metadata log with a healthy voter. It decides only when this node
 * campaigns, so safety does not depend on it.
 *
 * <p>An unfit leader does not resign: a healthy voter takes over. That needs nothing from the
 * leader's disk, and the leader grants leases until then.
 *
 * <p>A standby gives way in the same manner. Every member needs the leader for its lease, and a
 * node without data must not be able to stop one.
 */
public final class Candidacy {

    /** The healthy voters take turns of this length, in case the first cannot take over. */
    public static final long TURN_NANOS = 1_000_000_000L;

    /** Lets every healthy voter time out first. It is finite, because they may all fail to win. */
    static final long UNFIT_DELAY_NANOS = 6_000_000_000L;

    /** How long a resumed node listens for a leader, whose silence was no sign of a failure. */
    public static final long LISTEN_NANOS = 1_000_000_000L;

    private final NodeId self;
    private final Function<NodeId, Health> health;
    private final Predicate<NodeId> isReachable;
    private final Predicate<NodeId> isStandby;
    private final LongSupplier pauseCount;
    private @Nullable NodeId unfitLeader;
    private long turnsStartNanos;
    private long knownPauses;
    private @Nullable Long resumedNanos;

    public Candidacy(
            NodeId self,
            Function<NodeId, Health> health,
            Predicate<NodeId> isReachable,
            Predicate<NodeId> isStandby,
            LongSupplier pauseCount) {
        this.isStandby = isStandby;
        this.pauseCount = pauseCount;
        this.self = self;
        this.health = health;
        this.isReachable = isReachable;
    }

    /** Returns how long to wait beyond the election timeout. Must be called at each tick. */
    long campaignDelayNanos(List<NodeId> voters, long nowNanos) {
        long pauses = pauseCount.getAsLong();
        // A node that is paused again while it listens does not start over, or it might never lead.
        if (resumedNanos != null) {
            resumedNanos = nowNanos - resumedNanos < LISTEN_NANOS ? resumedNanos : null;
        } else if (pauses != knownPauses) {
            resumedNanos = nowNanos;
        }
        knownPauses = pauses;
        if (resumedNanos != null && voters.size() > 1) {
            return Long.MAX_VALUE;
        }
        if (successorsOf(self, voters).isEmpty()) {
            return 0;
        }
        return isSick(self) ? UNFIT_DELAY_NANOS : TURN_NANOS;
    }

    /** Returns true once in each of this node's turns to take over from an unfit leader. */
    boolean takeTurn(MetadataLogView view, long nowNanos) {
        NodeId leader = view.leader();
        List<NodeId> successors = leader == null ? List.of() : successorsOf(leader, view.voters());
        // An election needs a majority of working disks, but the leader grants leases without any.
        if (leader == null
                || !successors.contains(self)
                || 2 * healthy(view.voters()).size() <= view.voters().size()) {
            unfitLeader = null;
            return false;
        }
        if (!leader.equals(unfitLeader)) {
            unfitLeader = leader;
            turnsStartNanos = nowNanos;
        }
        if (nowNanos - turnsStartNanos < successors.indexOf(self) * TURN_NANOS) {
            return false;
        }
        turnsStartNanos = nowNanos + successors.size() * TURN_NANOS;
        return true;
    }

    /** The voters that are fitter to lead than this one. */
    private List<NodeId> successorsOf(NodeId voter, List<NodeId> voters) {
        if (isSick(voter)) {
            return healthy(voters);
        }
        return isStandby.test(voter)
                ? healthy(voters).stream().filter(isStandby.negate()).toList()
                : List.of();
    }

    private boolean isSick(NodeId voter) {
        Health state = health.apply(voter);
        return state.isDiskFault() || state == Health.STOPPING;
    }

    private List<NodeId> healthy(List<NodeId> voters) {
        return voters.stream()
                .filter(other -> isReachable.test(other) && health.apply(other) == Health.HEALTHY)
                .toList();
    }
}
