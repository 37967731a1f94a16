/**
 * The simulation kit, on which every simulation and every test in virtual time is built.
 *
 * <p>Read {@link coterie.simulator.VirtualTime}, the event queue; then {@link
 * coterie.simulator.FakeEnvironment}, a process's view of it, and {@link
 * coterie.simulator.Network}. It knows nothing of what is simulated or checked.
 */
@NullMarked
package coterie.simulator;

import org.jspecify.annotations.NullMarked;
