/**
 * A deterministic simulation of consensus on a log, in virtual time. Messages are lost, delayed,
 * duplicated and reordered, and the network partitions. Nodes crash between any two disk writes,
 * lose their disks, and pause. Voters change throughout.
 *
 * <p>Read {@link coterie.simulator.consensus.ConsensusSimulation}, {@link
 * coterie.simulator.consensus.ConsensusChecker}, {@link coterie.simulator.consensus.ConsensusHost}
 * and {@link coterie.simulator.consensus.ConsensusNemesis}. A run is a function of its seed. This
 * package uses only the public API of {@link coterie.consensus.member.LogNode}.
 */
@NullMarked
package coterie.simulator.consensus;

import org.jspecify.annotations.NullMarked;
