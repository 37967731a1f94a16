/**
 * The peer transport: TCP connections between nodes, and the event loops that run a node's shards.
 *
 * <p>Start with {@link coterie.replication.vertx.PeerTransport} and {@link
 * coterie.replication.vertx.ShardLoop}, then {@link coterie.replication.vertx.OutgoingConnection},
 * {@link coterie.replication.vertx.IncomingConnection} and {@link
 * coterie.replication.vertx.Handshake}. {@link coterie.replication.vertx.NonMemberCall} sends a
 * request to a cluster from outside it. {@code replication/WIRE-FORMAT.md} describes the encoding.
 * The package neither interprets payloads nor decides membership. It carries messages between
 * members, and reports which are reachable.
 */
@NullMarked
package coterie.replication.vertx;

import org.jspecify.annotations.NullMarked;
