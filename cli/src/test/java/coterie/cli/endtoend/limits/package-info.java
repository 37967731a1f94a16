/** The largest legal requests of every route, against real nodes with the least memory. */
@NullMarked
package coterie.cli.endtoend.limits;

import org.jspecify.annotations.NullMarked;
