/**
 * Serves strong keys. It carries the requests of {@link coterie.features.strong.register} between
 * nodes, and ensures that a replica's promises and votes survive a crash before they are sent.
 *
 * <p>{@link coterie.features.strong.StrongShard} is the entry point. A request passes through
 * {@link coterie.features.strong.StrongCoordinator} to {@link coterie.features.strong.StrongRead}
 * or {@link coterie.features.strong.KeyProposer}, and from there to each {@link
 * coterie.features.strong.replica.StrongReplica}. {@link coterie.features.strong.StrongPartitions}
 * and {@link coterie.features.strong.RegisterCatchUp} handle ring changes, and {@link
 * coterie.features.strong.Sweep} repairs and purges. The package is independent of ordinary keys.
 *
 * <p>{@code ProposerSelector} passes over a primary that is unhealthy or leaving, or that lacks the
 * cluster time for an expiring key. A proposer that was not ready comes last for 3 s. {@code
 * Proposers} caches no ballot for a deleted key, because a purge would void it.
 *
 * <p>Each partition of {@code StrongPartitions} stores its disk id and its promises in one row,
 * which storage removes if the partition may lack registers. The partition then takes part in
 * nothing until the node has begun an epoch that it proposed after noticing the loss. The other
 * partitions keep their votes. The whole node gets a new disk id only if no row remains, or if a
 * shard has also lost its commit number, without which a rollback of the other shards could go
 * undetected. The acceptor of a single corrupt register assumes that it has promised the
 * partition's highest ballot.
 *
 * <p>If no register differs, a {@code Sweep} costs one round trip for each peer. While a peer is
 * down or stale, {@code SweepScope} remembers which keys change, including up to 65,536 keys of
 * collections for each shard. Beyond that, whole collections are swept. {@code RegisterDigests}
 * keeps unsettled registers apart (tombstones, parts of transactions, and promises without a vote),
 * so that a sweep can find them after a start without reading all registers. {@code MissedVotes}
 * leaves a key to {@code StaleReplicas} if its repair fails, the replica is unreachable, or 128
 * keys are waiting.
 */
@NullMarked
package coterie.features.strong;

import org.jspecify.annotations.NullMarked;
