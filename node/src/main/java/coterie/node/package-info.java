/**
 * The database node. {@link coterie.node.Node} and {@link coterie.node.Shard} assemble the parts of
 * {@code coterie.cluster}, {@code coterie.replication} and {@code coterie.features}, and route
 * requests and messages to them. {@code status} describes one node, {@code report} collects the
 * members' reports, and {@code safety} judges them.
 *
 * <p>Except for the transport, each part is single-threaded, and reaches the outside only through
 * the {@link coterie.cluster.environment.Environment} and the storage engine.
 */
@NullMarked
package coterie.node;

import org.jspecify.annotations.NullMarked;
