/**
 * The services and base classes that all roles of a shard share.
 *
 * <p>{@link coterie.replication.shard.Environment} gives a role time, randomness and the network.
 * Each role receives a {@link coterie.replication.shard.ShardContext}. {@link
 * coterie.replication.shard.Operation} is the base of all asynchronous work with other nodes.
 * {@link coterie.replication.shard.Rings} and {@link coterie.replication.shard.ReplicaPlacement}
 * locate a key's replicas, {@link coterie.replication.shard.PendingCalls} matches replies to
 * requests, and {@link coterie.replication.shard.BackgroundBudget} limits the rate of repair. The
 * package depends on no role.
 */
@NullMarked
package coterie.replication.shard;

import org.jspecify.annotations.NullMarked;
