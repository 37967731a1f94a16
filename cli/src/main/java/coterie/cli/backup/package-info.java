/**
 * Backs up a whole cluster as one logical copy, and restores it.
 *
 * <p>A {@link coterie.cli.backup.BackupManifest} lists the files of a backup, and a {@link
 * coterie.cli.backup.BackupStore} holds them.
 */
@NullMarked
package coterie.cli.backup;

import org.jspecify.annotations.NullMarked;
