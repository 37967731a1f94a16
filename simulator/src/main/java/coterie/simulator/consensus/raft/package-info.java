/**
 * Raft (Ongaro and Ousterhout, "In Search of an Understandable Consensus Algorithm", 2014). In
 * reading order: {@link coterie.simulator.consensus.raft.RaftMessage}, {@link
 * coterie.simulator.consensus.raft.RaftFollower}, {@link
 * coterie.simulator.consensus.raft.RaftLeader}, {@link coterie.simulator.consensus.raft.Raft}. The
 * code performs no I/O, and runs only in simulations.
 */
@NullMarked
package coterie.simulator.consensus.raft;

import org.jspecify.annotations.NullMarked;
