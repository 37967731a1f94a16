package coterie.replication.membership.gossip;

import coterie.ring.Epoch;
import coterie.ring.NodeId;

/** Receives what gossip learns about other members. */
public interface GossipListener {

    /** This node's view of a member has changed. At first everybody counts as reachable. */
    void onReachabilityChanged(NodeId member, boolean reachable);

    /**
     * A member has said how old its oldest hint is.
     *
     * @param pingSentAtNanos when it was asked, by this node's clock: what is said is true of a
     *     moment after that
     * @param ageMillis the age, or -1 where it holds no hint at all
     */
    void onOldestHintReported(NodeId member, long pingSentAtNanos, long ageMillis);

    /** Somebody goes by a newer ring than anybody heard of until now. */
    void onNewerEpoch(NodeId from, Epoch epoch);
}
