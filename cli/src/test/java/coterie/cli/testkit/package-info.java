/** Fixtures that start nodes, run commands and generate load. */
@NullMarked
package coterie.cli.testkit;

import org.jspecify.annotations.NullMarked;
