/**
 * Detects that a node's data directory was restored from a backup, or rolled back with its volume
 * or virtual machine.
 *
 * <p>The directory itself cannot show this, so the other members store the node's latest run. Start
 * with {@link coterie.replication.rollback.ReturnCheck}, which gives the verdict, then {@link
 * coterie.replication.rollback.RollbackGuard}, which acts on it, and {@link
 * coterie.replication.rollback.RunHistory}. The package is single-threaded, and runs on the mailbox
 * of a node's first shard.
 */
@NullMarked
package coterie.replication.rollback;

import org.jspecify.annotations.NullMarked;
