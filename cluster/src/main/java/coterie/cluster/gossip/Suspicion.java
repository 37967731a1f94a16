package coterie.cluster.gossip;

import coterie.ring.NodeId;
import java.util.Set;
import java.util.TreeSet;

/**
 * A suspicion of one incarnation of a member, with its timeout (Lifeguard, §4.2).
 *
 * <p>A single accuser may itself be the slow node, so the timeout starts at its maximum. Further
 * accusers reduce it towards its minimum, logarithmically in their number.
 */
final class Suspicion {

    private final long startNanos;
    private final long minTimeoutNanos;
    private final long maxTimeoutNanos;
    private final int requiredConfirmations;
    private final Set<NodeId> accusers = new TreeSet<>();

    private Suspicion(
            long startNanos,
            long minTimeoutNanos,
            long maxTimeoutNanos,
            int requiredConfirmations,
            NodeId accuser) {
        this.startNanos = startNanos;
        this.minTimeoutNanos = minTimeoutNanos;
        this.maxTimeoutNanos = maxTimeoutNanos;
        this.requiredConfirmations = requiredConfirmations;
        accusers.add(accuser);
    }

    /**
     * Starts a suspicion.
     *
     * @param memberCount the cluster's size, including the suspect and this node. If the other
     *     members are too few for the required confirmations, the minimum timeout applies.
     */
    static Suspicion begin(
            GossipSettings settings, int memberCount, long nowNanos, NodeId accuser) {
        double intervals = GossipSettings.SUSPICION_INTERVALS + Math.log10(memberCount);
        long minTimeoutNanos = (long) (settings.probeIntervalNanos() * intervals);
        int requiredConfirmations = settings.confirmations();
        return memberCount - 2 < requiredConfirmations
                ? new Suspicion(nowNanos, minTimeoutNanos, minTimeoutNanos, 0, accuser)
                : new Suspicion(
                        nowNanos,
                        minTimeoutNanos,
                        GossipSettings.MAX_SUSPICION_MULTIPLIER * minTimeoutNanos,
                        requiredConfirmations,
                        accuser);
    }

    /**
     * Adds an accuser. Returns false if it is a duplicate, or there are already enough
     * confirmations.
     */
    boolean confirm(NodeId accuser) {
        return accusers.size() <= requiredConfirmations && accusers.add(accuser);
    }

    /** When the suspect is to be declared dead, on the same clock as the start time. */
    long deadlineNanos() {
        if (requiredConfirmations == 0) {
            return startNanos + minTimeoutNanos;
        }
        double fraction = Math.log(accusers.size()) / Math.log(requiredConfirmations + 1.0);
        long timeout = maxTimeoutNanos - (long) ((maxTimeoutNanos - minTimeoutNanos) * fraction);
        return startNanos + Math.max(minTimeoutNanos, timeout);
    }
}
