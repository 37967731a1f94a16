/**
 * Detects that a node's data directory was restored from a backup, or rolled back with its volume
 * or virtual machine.
 *
 * <p>The directory itself cannot show this, so the other members store the node's latest run. Start
 * with {@link coterie.replication.rollback.ReturnCheck}, which gives the verdict, then {@link
 * coterie.replication.rollback.RollbackGuard}, which acts on it, and {@link
 * coterie.replication.rollback.RunHistory}. The package is single-threaded, and runs on the mailbox
 * of a node's first shard.
 *
 * <p>{@code RollbackGuard} advances the time up to which the directory is current whenever it saves
 * its {@code RunHistory}. Hints and records that await a handover receive no tombstones, so they
 * hold that time back: to the request behind the oldest hint, or to the last complete round of
 * anti-entropy repair.
 *
 * <p>After {@code ReturnCheck} has rejected a directory, each later start waits for all members,
 * and exits if none replies. Only an admitted directory stores the watermark that members report,
 * so a cluster can serve again if all its nodes are rolled back together.
 *
 * <p>{@code ReturnCheck} lets an unregistered directory take over only if neither the metadata nor
 * a member knows a younger one, unless {@code --readmit} overrides that. Until the members have
 * responded, the directory announces its run to none of them, because its successor would then
 * count as rolled back. A new directory orders its runs after all that it hears of, so wall clocks
 * order only directories that have never heard of each other. A directory stays unregistered if it
 * ran only while most voters were down, or only under a release before 0.7.0.
 */
@NullMarked
package coterie.replication.rollback;

import org.jspecify.annotations.NullMarked;
