/**
 * One seeded run: clients, faults and ring changes act on a simulated cluster, which must then
 * converge. Start with {@code Simulation}.
 */
@NullMarked
package coterie.simulator.run;

import org.jspecify.annotations.NullMarked;
