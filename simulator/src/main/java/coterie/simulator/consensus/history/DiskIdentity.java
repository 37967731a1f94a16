package coterie.simulator.consensus.history;

import coterie.consensus.Voters;
import coterie.ring.NodeId;

/**
 * The disk incarnation that a node reports in its responses. Raft and ZAB treat a node that has
 * lost its disk as a different server.
 */
public record DiskIdentity(long incarnation, boolean isEnrolled) {
    /**
     * Whether responses from this disk count as the node's votes. The disk must have the
     * incarnation recorded in the voter set. If none is recorded yet, it must be enrolled, which
     * means that the other initial members confirmed it during bootstrap.
     */
    boolean isAdmittedVoter(NodeId node, Voters voters) {
        long admitted = voters.incarnationOf(node);
        return voters.contains(node)
                && (admitted == Voters.UNKNOWN_INCARNATION ? isEnrolled : admitted == incarnation);
    }
}
