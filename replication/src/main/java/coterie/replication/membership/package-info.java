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
 *
 * <p>When the leader reports a bad disk or is stopping, {@code Candidacy} makes the first healthy
 * voter by name campaign at once, without a pre-vote. The others follow at intervals of 1 s. If the
 * healthy voters are no majority, the leader stays, because an election needs disks and confirming
 * a leader does not. Without a leader, a sick voter waits 6 s longer than a healthy one. After a
 * pause, a voter listens for a leader for 1 s before it campaigns.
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
 *
 * <p>A member uses new metadata only after {@code MetadataLog} has stored it, so that its data is
 * never ahead of its ring after a crash.
 */
@NullMarked
package coterie.replication.membership;

import org.jspecify.annotations.NullMarked;
