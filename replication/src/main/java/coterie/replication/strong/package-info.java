/**
 * Serves strong keys: carries the questions of {@link coterie.replication.register} between nodes,
 * and sees to it that what a replica has promised is durable before it is told.
 *
 * <p>{@link coterie.replication.strong.StrongShard} is the door. A request goes through {@code
 * StrongCoordinator} to {@code StrongRead} or {@code KeyProposer}, and from there to each {@code
 * StrongReplica}. {@code StrongPartitions} and {@code Learning} follow the ring; {@code Sweep}
 * repairs and collects. Nothing here knows of ordinary keys.
 */
@NullMarked
package coterie.replication.strong;

import org.jspecify.annotations.NullMarked;
