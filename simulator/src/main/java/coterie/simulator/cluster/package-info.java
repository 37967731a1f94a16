/**
 * The deterministic cluster simulation: whole clusters in one thread, generated from a seed, with a
 * virtual clock and a faulty network and disks.
 *
 * <p>Read {@link coterie.simulator.cluster.Simulation}, then {@link
 * coterie.simulator.cluster.Scenario} for the parameters. {@link
 * coterie.simulator.cluster.SimulatedCluster}, {@link coterie.simulator.cluster.Machine} and {@link
 * coterie.simulator.cluster.SimulatedProcess} model the cluster. {@link
 * coterie.simulator.cluster.SimulatedClient} and {@link coterie.simulator.cluster.Nemesis} generate
 * requests and failures. {@link coterie.simulator.cluster.KeyHistory}, {@link
 * coterie.simulator.cluster.KeyGuarantees} and {@link coterie.simulator.cluster.ResponseChecker}
 * record the true history and check responses. {@link coterie.simulator.cluster.Rule} lists the
 * checked properties.
 *
 * <p>This package obeys the same bans on clocks, threads and randomness as the node's code. It uses
 * no test library, because {@code ./coterie simulate} also runs it.
 */
@NullMarked
package coterie.simulator.cluster;

import org.jspecify.annotations.NullMarked;
