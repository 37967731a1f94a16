/** Browser tests of the web console. */
@NullMarked
package coterie.cli.endtoend.console;

import org.jspecify.annotations.NullMarked;
