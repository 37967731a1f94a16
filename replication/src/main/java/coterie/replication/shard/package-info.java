/**
 * The services and base classes that all components of a shard share, such as its coordinator,
 * replica and repair.
 *
 * <p>{@link coterie.replication.shard.Environment} provides time, randomness and the network. Each
 * component receives a {@link coterie.replication.shard.ShardContext}. {@link
 * coterie.replication.shard.Operation} is the base of all asynchronous work with other nodes.
 * {@link coterie.replication.shard.Rings} and {@link coterie.replication.shard.ReplicaPlacement}
 * locate a key's replicas, {@link coterie.replication.shard.PendingCalls} matches replies to
 * requests, and {@link coterie.replication.shard.BackgroundBudget} limits the rate of repair. The
 * package depends on none of those components.
 */
@NullMarked
package coterie.replication.shard;

import org.jspecify.annotations.NullMarked;
