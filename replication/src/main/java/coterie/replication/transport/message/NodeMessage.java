package coterie.replication.transport.message;

/** A message for a node as a whole rather than for a key. It goes to the node's first shard. */
public sealed interface NodeMessage extends Message
        permits Gossip, ConsensusMessage, RingReport, LeaseGrant, RollbackMessage, ClockMessage {

    /** Unused by default, because the body of a reply identifies its request. */
    @Override
    default long id() {
        return 0;
    }
}
