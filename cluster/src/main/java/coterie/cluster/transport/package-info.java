/**
 * The peer transport: TCP connections between nodes, and the event loops that run a node's shards.
 *
 * <p>Start with {@link coterie.cluster.transport.PeerTransport} and {@link
 * coterie.cluster.transport.ShardLoop}, then {@link coterie.cluster.transport.OutgoingConnection},
 * {@link coterie.cluster.transport.IncomingConnection} and {@link
 * coterie.cluster.transport.Handshake}. {@link coterie.cluster.transport.NonMemberCall} sends a
 * request to a cluster from outside it. {@code cluster/WIRE-FORMAT.md} describes the encoding. The
 * package neither interprets payloads nor decides membership. It carries messages between members,
 * and reports which are reachable.
 */
@NullMarked
package coterie.cluster.transport;

import org.jspecify.annotations.NullMarked;
