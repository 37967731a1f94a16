/**
 * The database node. {@link coterie.replication.Node} and {@link coterie.replication.Shard}
 * assemble its parts, which are in the subpackages:
 *
 * <ul>
 *   <li>{@code quorum} coordinates and serves reads and writes of ordinary keys.
 *   <li>{@code scan} builds listings, range reads and prefix deletes on them.
 *   <li>{@code repair} brings replicas up to date by anti-entropy repair, hinted handoff and
 *       partition transfers.
 *   <li>{@code strong} serves strong keys, and the locks and transactions that build on them.
 *   <li>{@code membership} detects failures, and decides ring changes and settings in the metadata
 *       log.
 *   <li>{@code transport} defines the messages between nodes, and carries them over Vert.x.
 * </ul>
 *
 * <p>{@code api} defines client requests, {@code shard} has the services that all parts share,
 * {@code feed} serves change feeds, {@code rollback} detects an old copy of the data directory, and
 * {@code report} collects the members' status.
 *
 * <p>Except for the transport, each part is single-threaded, and reaches the outside only through
 * the {@link coterie.replication.shard.Environment} and the storage engine.
 */
@NullMarked
package coterie.replication;

import org.jspecify.annotations.NullMarked;
