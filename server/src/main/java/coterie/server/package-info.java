/**
 * Assembles a node from storage, the peer transport, replication and the HTTP API, and starts and
 * stops them in order.
 *
 * <p>Start with {@code Server}, then {@code LocalCluster}. Only this package wires the components
 * together; their logic belongs in their own packages.
 *
 * <p>{@code BackupReader} reads the node backups side by side, in key order. A replica of a strong
 * key counts only if its node could vote, its partition is whole, and its copy is not corrupt.
 *
 * <p>{@code Restore} must compute the same fencing floor on every node of a whole cluster, so it
 * uses only the backups, and no clock. The first member then raises the floor to the time of its
 * start, and no lock is granted before that.
 */
@NullMarked
package coterie.server;

import org.jspecify.annotations.NullMarked;
