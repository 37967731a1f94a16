package coterie.replication.transport.message;

import coterie.ring.Epoch;
import coterie.storage.binary.Output;

/** A message between nodes. Every message carries its sender's ring epoch. */
public sealed interface Message permits PeerRequest, PeerReply, NodeMessage {

    /**
     * Matches a reply to its request: unique at the asking node while its process lives. The lowest
     * {@link #SHARD_BITS} bits name the asking shard, to which the reply goes.
     */
    long id();

    /** The ring that the sender knew. */
    Epoch epoch();

    /** Its kind on the wire. {@link MessageCodec} knows all of them. */
    int kind();

    /** Appends what follows the kind, the id and the epoch. */
    void encode(Output out);

    /** How many bits of an id name the shard that asked. */
    int SHARD_BITS = 8;
}
