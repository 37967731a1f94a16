/**
 * Writes, reads and restores the backup file of one node. Start with {@code BackupFile}.
 *
 * <p>{@code BackupReader} reads the node backups side by side, in key order. A replica of a strong
 * key counts only if its node could vote, its partition is whole, and its copy is not corrupt.
 *
 * <p>{@code Restore} must compute the same fencing floor on every node of a whole cluster, so it
 * uses only the backups, and no clock. The first member then raises the floor to the time of its
 * start, and no lock is granted before that.
 */
@NullMarked
package coterie.server.backup;

import org.jspecify.annotations.NullMarked;
