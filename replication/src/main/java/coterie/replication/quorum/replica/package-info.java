/**
 * This node's replicas of a shard's keys.
 *
 * <p>{@link coterie.replication.quorum.replica.Replica} serves other nodes. {@link
 * coterie.replication.quorum.replica.CorruptRecords} recovers corrupt records from the other
 * replicas. The package is independent of clients and of quorum counting.
 */
@NullMarked
package coterie.replication.quorum.replica;

import org.jspecify.annotations.NullMarked;
