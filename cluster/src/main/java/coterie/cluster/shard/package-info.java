/**
 * The services and base classes that all components of a shard share, such as its coordinator,
 * replica and repair.
 *
 * <p>{@link coterie.cluster.environment.Environment} provides time, randomness and the network.
 * Each component receives a {@link coterie.cluster.shard.ShardContext}. {@link
 * coterie.cluster.shard.Operation} is the base of all asynchronous work with other nodes. {@link
 * coterie.cluster.shard.Rings} and {@link coterie.cluster.shard.ReplicaPlacement} locate a key's
 * replicas, {@link coterie.cluster.shard.PendingCalls} matches replies to requests, and {@link
 * coterie.cluster.environment.BackgroundBudget} limits the rate of repair. The package depends on
 * none of those components.
 *
 * <p>{@code ReplicaTrust} does not make a shard that started empty wait for every node that a
 * larger N′ could involve. If k peers among the first N′ are not compared yet, a write that the
 * shard still lacks was stored by at most those peers and the lost disk, so it had W ≤ k + 1. A
 * read need not see that write if R + k + 1 ≤ N′. The argument assumes that the compared peers have
 * not lost the write themselves, so it is not applied to the primaries.
 *
 * <p>When a partition has lost unknown records, {@code DamageReporter} proposes {@code Damaged},
 * and no peer may compare with the replica until that is committed. The command begins an epoch,
 * which voids all comparisons and transfers. The replica then compares the partition with all
 * others, and proposes {@code Compared}. If all replicas are damaged at once, they may have lost
 * different records, but cannot prove that, so the range is lost. A replica that is being refilled,
 * or removed as dead, counts as damaged too.
 *
 * <p>{@code PeerMonitor} has three delays. The hedge delay is the 95th percentile of a peer's read
 * latency, and the bypass delay is 50 ms longer. After the fallback delay of 500 ms, at most a
 * third of the timeout, a sloppy request adds fallbacks. A probe fails after two bypass delays.
 * {@code PauseDetector} has a timer that fires twice a second, and reports a gap of 0.9 s as a
 * pause.
 */
@NullMarked
package coterie.cluster.shard;

import org.jspecify.annotations.NullMarked;
