/**
 * The command line: {@code Main} and the help. Each group of commands has a subpackage.
 *
 * <p>This package must not depend on how a request is served.
 */
@NullMarked
package coterie.cli;

import org.jspecify.annotations.NullMarked;
