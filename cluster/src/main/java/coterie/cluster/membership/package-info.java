/**
 * A node's part in the metadata log, ring leases, ring changes and joining.
 *
 * <p>{@link coterie.cluster.membership.log.MetadataLog}, {@link
 * coterie.cluster.membership.log.ProposalResult} and {@link
 * coterie.cluster.membership.BootstrapSnapshot} show how commands are committed. {@link
 * coterie.cluster.membership.Lease} and {@link coterie.cluster.membership.LeaseTable} show why a
 * ring change can advance while a member is silent. {@link
 * coterie.cluster.membership.RingController} builds on them: a member renews its lease with {@link
 * coterie.cluster.membership.LeaseRenewal}, and the leader grants leases with {@link
 * coterie.cluster.membership.LeaseGrantor}, advances ring changes with {@link
 * coterie.cluster.membership.RingChangeDriver} and selects voters with {@link
 * coterie.cluster.membership.VoterSelector}.
 *
 * <p>{@link coterie.cluster.membership.DiskRegistration} lets the cluster detect that a node has
 * lost its disk.
 *
 * <p>A node joins a running cluster with a {@link coterie.cluster.membership.JoinRequest}, which
 * any member handles in {@link coterie.cluster.membership.JoinHandler}, independently of sockets
 * and files. {@link coterie.cluster.membership.log.StoredLogSummary} shows an operator the state of
 * a stopped node. The package is single-threaded, runs on the first shard's mailbox, and takes time
 * as a parameter.
 *
 * <p>{@code VoterSelector} gives seats to the regions in the order of the global preference list,
 * so that the side of a network partition with most of each key's primaries also has most voters.
 * It keeps a failed voter if the replacement would give a majority to the younger of two regions,
 * or to any one of three or four. If that region were then lost, nobody could give the seat back.
 *
 * <p>The leader records its own {@code ring.lease} as the cluster's {@code LeaseTerm}. After a
 * reduction, leaders wait for the old length until every member has adopted the new one. While no
 * length is recorded, a member holds a lease for at most 10 s, and a leader waits at least that
 * long. A member without a {@code Lease} delays requests for up to half of their timeout while it
 * renews. The initial members need no lease until they have had one.
 */
@NullMarked
package coterie.cluster.membership;

import org.jspecify.annotations.NullMarked;
