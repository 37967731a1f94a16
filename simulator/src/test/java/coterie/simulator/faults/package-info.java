/** Compiles planted faults into a copy of the source, to show that the simulations find them. */
@NullMarked
package coterie.simulator.faults;

import org.jspecify.annotations.NullMarked;
