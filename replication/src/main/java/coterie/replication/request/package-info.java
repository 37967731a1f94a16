/**
 * The coordination of client requests: which nodes are contacted, when a quorum is met, and what
 * the client receives.
 *
 * <p>Start with {@link coterie.replication.request.Coordinator}, then read {@link
 * coterie.replication.request.WriteOperation} and {@link coterie.replication.request.ReadOperation}
 * from top to bottom. {@link coterie.replication.request.Round} tracks requests and responses,
 * {@link coterie.replication.request.ReadRepair} updates stale replicas, and {@link
 * coterie.replication.request.ForwardOperation} forwards a write to a replica of its key. The
 * package is independent of HTTP.
 */
@NullMarked
package coterie.replication.request;

import org.jspecify.annotations.NullMarked;
