/**
 * Backs up a whole cluster as one logical copy, or one node as its files, and restores them.
 *
 * <p>A {@link coterie.cli.backup.store.BackupManifest} lists the files of a backup, and a {@link
 * coterie.cli.backup.store.BackupStore} holds them.
 *
 * <p>{@code PauseTimes} blames a member whose {@code pause} fails, or returns 400 ms after the
 * first. If there is none, it blames the slowest member in {@code pause} and {@code resume}
 * together, provided that it is 100 ms behind the fastest. When {@code BackupRetries} leaves a
 * member out, it always starts a new attempt, so these times never decide whether a snapshot is
 * valid.
 *
 * <p>{@code SafeguardRestore} raises the fencing floor to the current time in microseconds. If the
 * command's clock is behind the backup, it uses the backup's time, and the floor is at least 10^10
 * above the backup's floor.
 */
@NullMarked
package coterie.cli.backup;

import org.jspecify.annotations.NullMarked;
