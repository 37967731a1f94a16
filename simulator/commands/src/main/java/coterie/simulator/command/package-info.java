/**
 * The command-line interface of the simulator, including {@code ./coterie simulate}, which runs any
 * number of seeds.
 *
 * <p>Read {@link coterie.simulator.command.SimulateCommand}. It does not know how a run is
 * generated or checked.
 */
@NullMarked
package coterie.simulator.command;

import org.jspecify.annotations.NullMarked;
