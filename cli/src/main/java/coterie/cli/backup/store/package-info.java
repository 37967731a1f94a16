/**
 * Where cluster backups are kept: a directory or S3. Start with {@code BackupStore} and {@code
 * BackupManifest}.
 */
@NullMarked
package coterie.cli.backup.store;

import org.jspecify.annotations.NullMarked;
