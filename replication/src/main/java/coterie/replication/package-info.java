/**
 * The database node without sockets, files or threads. It coordinates client requests and stores
 * its own replicas.
 *
 * <p>{@link coterie.replication.Node} and {@link coterie.replication.Shard} only assemble the
 * roles, which are in the subpackages. From the lowest layer up: {@code api} defines client
 * requests; {@code message} defines messages between nodes; {@code shard} has the services that all
 * roles share; {@code replica} stores this node's replicas; {@code request} coordinates reads and
 * writes; {@code hint}, {@code transfer} and {@code repair} bring replicas up to date; {@code
 * cluster} replicates membership and settings. {@code register} has the rules of strong keys,
 * {@code strong} serves them, and {@code lock} builds on them. {@code report} carries members'
 * status reports.
 *
 * <p>Every role is single-threaded and has one instance per shard. It reaches the outside only
 * through the {@link coterie.replication.shard.Environment} and the storage engine.
 */
@NullMarked
package coterie.replication;

import org.jspecify.annotations.NullMarked;
