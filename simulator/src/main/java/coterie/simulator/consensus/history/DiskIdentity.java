package coterie.simulator.consensus.history;

import coterie.consensus.Voters;
import coterie.ring.NodeId;

/**
 * The disk incarnation that a node reports in its responses. Raft and ZAB treat a node that has
 * lost its disk as a different server.
 */
public record DiskIdentity(long incarnation, boolean isEnrolled) {
    /** Where no incarnation is admitted yet, the one counts that the founders have let in. */
    boolean isAdmittedVoter(NodeId node, Voters voters) {
        long admitted = voters.incarnationOf(node);
        return voters.contains(node)
                && (admitted == Voters.UNKNOWN_INCARNATION ? isEnrolled : admitted == incarnation);
    }
}
