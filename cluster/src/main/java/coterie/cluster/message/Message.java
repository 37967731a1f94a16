package coterie.cluster.message;

import coterie.ring.Epoch;
import coterie.storage.binary.Output;

/**
 * A message between nodes. Every message carries its sender's ring epoch, and has a row in its
 * protocol's {@link MessageTable}.
 */
public sealed interface Message permits PeerRequest, PeerReply, NodeMessage {

    /**
     * Matches a reply to its request. It is unique within one run of the requesting node's process.
     * The lowest {@link #SHARD_BITS} bits identify the requesting shard, to which the reply goes.
     */
    long id();

    /** The sender's ring epoch. */
    Epoch epoch();

    /** Appends the body, which follows the kind, the id and the epoch. */
    void encode(Output out);

    /** The number of bits in an id that identify the requesting shard. */
    int SHARD_BITS = 8;
}
