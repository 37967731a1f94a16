/**
 * What all commands share: the {@code Subcommand} interface, exit statuses and the build version.
 */
@NullMarked
package coterie.cli.command;

import org.jspecify.annotations.NullMarked;
