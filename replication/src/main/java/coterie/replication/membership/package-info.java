/**
 * A node's part in the metadata log, ring leases, ring changes and joining.
 *
 * <p>{@link coterie.replication.membership.MetadataLog}, {@link
 * coterie.replication.membership.ProposalResult} and {@link
 * coterie.replication.membership.BootstrapSnapshot} show how commands are committed. {@link
 * coterie.replication.membership.Lease} and {@link coterie.replication.membership.LeaseTable} show
 * why a ring change can advance while a member is silent. {@link
 * coterie.replication.membership.RingController} builds on them: a member renews its lease with
 * {@link coterie.replication.membership.LeaseRenewal}, and the leader grants leases with {@link
 * coterie.replication.membership.LeaseGrantor}, advances ring changes with {@link
 * coterie.replication.membership.RingChangeDriver} and selects voters with {@link
 * coterie.replication.membership.VoterSelector}.
 *
 * <p>{@link coterie.replication.membership.DiskRegistration} lets the cluster detect that a node
 * has lost its disk.
 *
 * <p>A node joins a running cluster with a {@link coterie.replication.membership.JoinRequest},
 * which any member handles in {@link coterie.replication.membership.JoinHandler}, independently of
 * sockets and files. {@link coterie.replication.membership.StoredLogSummary} shows an operator the
 * state of a stopped node. The package is single-threaded, runs on the first shard's mailbox, and
 * takes time as a parameter.
 */
@NullMarked
package coterie.replication.membership;

import org.jspecify.annotations.NullMarked;
