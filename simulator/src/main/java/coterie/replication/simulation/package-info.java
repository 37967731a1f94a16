/**
 * The deterministic cluster simulation: whole clusters in one thread, generated from a seed, with a
 * virtual clock and a faulty network and disks.
 *
 * <p>Read {@link coterie.replication.simulation.Simulation}, then {@link
 * coterie.replication.simulation.Scenario} for the parameters. {@link
 * coterie.replication.simulation.SimulatedCluster}, {@link coterie.replication.simulation.Machine}
 * and {@link coterie.replication.simulation.SimulatedProcess} model the cluster. {@link
 * coterie.replication.simulation.SimulatedClient} and {@link
 * coterie.replication.simulation.Nemesis} generate requests and failures. {@link
 * coterie.replication.simulation.KeyHistory}, {@link coterie.replication.simulation.KeyGuarantees}
 * and {@link coterie.replication.simulation.ResponseChecker} record the true history and check
 * responses. {@link coterie.replication.simulation.Rule} lists the checked properties.
 *
 * <p>This package obeys the same bans on clocks, threads and randomness as the node's code. It uses
 * no test library, because {@code ./coterie simulate} also runs it.
 */
@NullMarked
package coterie.replication.simulation;

import org.jspecify.annotations.NullMarked;
