package coterie.cluster.gossip;

import coterie.ring.Epoch;
import coterie.ring.NodeId;

/** Receives what gossip learns about other members. */
public interface GossipListener {

    /** Called when a member becomes reachable or unreachable. All members start as reachable. */
    void onReachabilityChanged(NodeId member, boolean reachable);

    /**
     * Called when a member reports the age of its oldest hint.
     *
     * @param pingSentAtNanos when the ping was sent, by this node's clock; the report describes a
     *     later moment
     * @param ageMillis the age, or -1 if the member holds no hints
     */
    void onOldestHintReported(NodeId member, long pingSentAtNanos, long ageMillis);

    /** Called when a message carries a higher ring epoch than any that this node has seen. */
    void onNewerEpoch(NodeId from, Epoch epoch);
}
