/**
 * Creates the files of a secure cluster, without contacting any host. {@code SetupCommand} checks
 * the arguments, {@code SetupDirectory} decides on the files, and {@code NewFiles} writes them.
 */
@NullMarked
package coterie.cli.setup;

import org.jspecify.annotations.NullMarked;
