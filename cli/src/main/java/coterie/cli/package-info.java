/**
 * The command line: {@code Main} and its {@code Subcommand}s.
 *
 * <p>This package must not depend on how a request is served.
 */
@NullMarked
package coterie.cli;

import org.jspecify.annotations.NullMarked;
