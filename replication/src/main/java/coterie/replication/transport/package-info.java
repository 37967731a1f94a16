/**
 * The peer transport: TCP connections between nodes, and the event loops that run a node's shards.
 *
 * <p>Start with {@link coterie.replication.transport.PeerTransport} and {@link
 * coterie.replication.transport.ShardLoop}, then {@link
 * coterie.replication.transport.OutgoingConnection}, {@link
 * coterie.replication.transport.IncomingConnection} and {@link
 * coterie.replication.transport.Handshake}. {@link coterie.replication.transport.NonMemberCall}
 * sends a request to a cluster from outside it. {@code replication/WIRE-FORMAT.md} describes the
 * encoding. The package neither interprets payloads nor decides membership. It carries messages
 * between members, and reports which are reachable.
 */
@NullMarked
package coterie.replication.transport;

import org.jspecify.annotations.NullMarked;
