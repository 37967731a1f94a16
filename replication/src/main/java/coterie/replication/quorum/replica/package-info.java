/**
 * This node's replicas of a shard's keys.
 *
 * <p>{@link coterie.replication.quorum.replica.Replica} serves other nodes. {@link
 * coterie.replication.quorum.replica.LostWritesTracker} ensures that, after disk loss or
 * corruption, a replica counts for strict reads only once it has been compared with the others. The
 * package is independent of clients and of quorum counting.
 */
@NullMarked
package coterie.replication.quorum.replica;

import org.jspecify.annotations.NullMarked;
