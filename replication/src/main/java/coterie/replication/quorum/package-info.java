/**
 * The coordination of client requests: which nodes are contacted, when a quorum is met, and what
 * the client receives.
 *
 * <p>Start with {@link coterie.replication.quorum.Coordinator}, then read {@link
 * coterie.replication.quorum.WriteOperation} and {@link coterie.replication.quorum.ReadOperation}
 * from top to bottom. {@link coterie.replication.quorum.QuorumRules} says which quorums a request
 * has, {@link coterie.replication.quorum.ReadPolicy} decides each step of a read, {@link
 * coterie.replication.quorum.Round} tracks requests and responses, {@link
 * coterie.replication.quorum.ReadRepair} updates stale replicas, and {@link
 * coterie.replication.quorum.WriteDispatch} forwards a write to a replica of its key. The package
 * is independent of HTTP.
 *
 * <p>{@code WriteDispatch} tries a candidate again only if it was late. The bypass delay doubles
 * each time, and beyond the fallback delay the write stays where it is, so that it completes even
 * if all disks are slow.
 */
@NullMarked
package coterie.replication.quorum;

import org.jspecify.annotations.NullMarked;
