/**
 * A node's part in the metadata log, ring leases, ring changes and joining.
 *
 * <p>{@link coterie.replication.cluster.MetadataLog}, {@link
 * coterie.replication.cluster.ProposalResult} and {@link
 * coterie.replication.cluster.BootstrapSnapshot} show how commands are committed. {@link
 * coterie.replication.cluster.Lease} and {@link coterie.replication.cluster.LeaseTable} show why a
 * ring change can advance while a member is silent. {@link
 * coterie.replication.cluster.RingController} builds on them: a member renews its lease with {@link
 * coterie.replication.cluster.LeaseRenewal}, and the leader grants leases with {@link
 * coterie.replication.cluster.LeaseGrantor}, advances ring changes with {@link
 * coterie.replication.cluster.RingChangeDriver} and selects voters with {@link
 * coterie.replication.cluster.VoterSelector}.
 *
 * <p>{@link coterie.replication.cluster.DiskRegistration} lets the cluster detect that a node has
 * lost its disk.
 *
 * <p>A node joins a running cluster with a {@link coterie.replication.cluster.JoinRequest}, which
 * any member handles in {@link coterie.replication.cluster.JoinHandler}, independently of sockets
 * and files. {@link coterie.replication.cluster.StoredLogSummary} shows an operator the state of a
 * stopped node. The package is single-threaded, runs on the first shard's mailbox, and takes time
 * as a parameter.
 */
@NullMarked
package coterie.replication.cluster;

import org.jspecify.annotations.NullMarked;
