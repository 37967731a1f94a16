package coterie.cluster.transport.status;

import java.util.Map;

/**
 * A snapshot of the transport's open connections, and of its counters since it was created.
 *
 * @param outgoingConnections connections to peers that passed the handshake and are still open
 * @param incomingConnections connections from peers that passed the handshake and are still open
 * @param framesIn messages received
 * @param framesOut messages written
 * @param bytesIn bytes received, handshakes included
 * @param bytesOut bytes of messages written
 * @param writes writes to sockets; {@code framesOut / writes} shows how well messages are batched
 * @param malformedFrames frames that were invalid or too long; each closed its connection
 * @param unknownMessages messages of a kind that only a newer version knows
 * @param droppedSends messages not sent: no connection, the backlog full, or too long for the peer
 * @param rejectedHandshakes handshakes that this node rejected, with an entry for every reason
 * @param rejectedByPeers this node's handshakes that peers rejected, with an entry for every reason
 */
public record TransportStatistics(
        int outgoingConnections,
        int incomingConnections,
        long framesIn,
        long framesOut,
        long bytesIn,
        long bytesOut,
        long writes,
        long malformedFrames,
        long unknownMessages,
        long droppedSends,
        Map<RejectionReason, Long> rejectedHandshakes,
        Map<RejectionReason, Long> rejectedByPeers) {}
