/** The simulation kit, which every simulation and every test in virtual time is built on. */
@NullMarked
package coterie.simulator;

import org.jspecify.annotations.NullMarked;
