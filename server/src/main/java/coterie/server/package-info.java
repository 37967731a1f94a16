/**
 * Assembles a node from storage, the peer transport, replication and the HTTP API, and starts and
 * stops them in order.
 *
 * <p>Start with {@code Server}, then {@code LocalCluster}. Only this package wires the components
 * together; their logic belongs in their own packages.
 */
@NullMarked
package coterie.server;

import org.jspecify.annotations.NullMarked;
