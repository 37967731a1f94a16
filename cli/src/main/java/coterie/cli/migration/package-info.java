/**
 * Converts what earlier releases have stored in backups to today's form, as it is read. The code
 * that restores a backup therefore knows only one format.
 */
@NullMarked
package coterie.cli.migration;

import org.jspecify.annotations.NullMarked;
