package coterie.replication.message;

/** What concerns a node as a whole, and no key of it. It goes to the node's first shard. */
public sealed interface NodeMessage extends Message
        permits Gossip, Consensus, RingReport, LeaseGrant, Remember, Remembered, Position {

    /** None: what is an answer says itself to what. */
    @Override
    default long id() {
        return 0;
    }
}
