/**
 * A deterministic simulation of consensus on a log, in virtual time. Messages are lost, delayed,
 * duplicated and reordered, and the network partitions. Nodes crash between any two disk writes,
 * lose their disks, and pause. Voters change throughout.
 *
 * <p>Read {@link coterie.consensus.simulation.ConsensusSimulation}, {@link
 * coterie.consensus.simulation.ConsensusChecker}, {@link
 * coterie.consensus.simulation.ConsensusHost} and {@link
 * coterie.consensus.simulation.ConsensusNemesis}. A run is a function of its seed. This package
 * uses only the public API of {@link coterie.consensus.LogNode}.
 */
@NullMarked
package coterie.consensus.simulation;

import org.jspecify.annotations.NullMarked;
