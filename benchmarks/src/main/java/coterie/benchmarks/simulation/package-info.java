/**
 * The command-line interface of the simulator, including {@code ./coterie simulate}, which runs any
 * number of seeds.
 *
 * <p>Read {@link coterie.benchmarks.simulation.SimulateCommand}. It does not know how a run is
 * generated or checked.
 */
@NullMarked
package coterie.benchmarks.simulation;

import org.jspecify.annotations.NullMarked;
