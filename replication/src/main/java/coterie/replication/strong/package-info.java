/**
 * Serves strong keys. It carries the requests of {@link coterie.replication.strong.register}
 * between nodes, and ensures that a replica's promises and votes survive a crash before they are
 * sent.
 *
 * <p>{@link coterie.replication.strong.StrongShard} is the entry point. A request passes through
 * {@link coterie.replication.strong.StrongCoordinator} to {@link
 * coterie.replication.strong.StrongRead} or {@link coterie.replication.strong.KeyProposer}, and
 * from there to each {@link coterie.replication.strong.StrongReplica}. {@link
 * coterie.replication.strong.StrongPartitions} and {@link
 * coterie.replication.strong.RegisterCatchUp} handle ring changes, and {@link
 * coterie.replication.strong.Sweep} repairs and purges. The package is independent of ordinary
 * keys.
 */
@NullMarked
package coterie.replication.strong;

import org.jspecify.annotations.NullMarked;
