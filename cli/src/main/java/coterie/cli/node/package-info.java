/** Commands that configure and run nodes. */
@NullMarked
package coterie.cli.node;

import org.jspecify.annotations.NullMarked;
