/**
 * This node's member of the log that orders all changes of the cluster's metadata. Start with
 * {@code MetadataLog}.
 *
 * <p>When the leader reports a bad disk or is stopping, {@code Candidacy} makes the first healthy
 * voter by name campaign at once, without a pre-vote. The others follow at intervals of 1 s. If the
 * healthy voters are no majority, the leader stays, because an election needs disks and confirming
 * a leader does not. Without a leader, a sick voter waits 6 s longer than a healthy one. After a
 * pause, a voter listens for a leader for 1 s before it campaigns.
 *
 * <p>A member uses new metadata only after {@code MetadataLog} has stored it, so that its data is
 * never ahead of its ring after a crash.
 */
@NullMarked
package coterie.cluster.membership.log;

import org.jspecify.annotations.NullMarked;
