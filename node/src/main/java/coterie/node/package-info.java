/**
 * The database node. {@link coterie.node.Node} and {@link coterie.node.Shard} assemble the parts of
 * {@code coterie.cluster}, {@code coterie.replication} and {@code coterie.features}, and route
 * requests and messages to them. {@code report} collects the members' status, and {@code safety}
 * judges it.
 *
 * <p>Except for the transport, each part is single-threaded, and reaches the outside only through
 * the {@link coterie.cluster.environment.Environment} and the storage engine.
 */
@NullMarked
package coterie.node;

import org.jspecify.annotations.NullMarked;
