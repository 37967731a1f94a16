/** Commands that monitor a cluster. */
@NullMarked
package coterie.cli.monitor;

import org.jspecify.annotations.NullMarked;
