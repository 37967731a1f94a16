/** Keeps the logs of passing tests out of the build's output, in every module. */
@NullMarked
package coterie.ring.output;

import org.jspecify.annotations.NullMarked;
