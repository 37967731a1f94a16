/**
 * Raft (Ongaro and Ousterhout, "In Search of an Understandable Consensus Algorithm", 2014). In
 * reading order: {@link coterie.consensus.raft.RaftMessage}, {@link
 * coterie.consensus.raft.RaftFollower}, {@link coterie.consensus.raft.RaftLeader}, {@link
 * coterie.consensus.raft.Raft}. The code performs no I/O, and runs only in simulations.
 */
@NullMarked
package coterie.consensus.raft;

import org.jspecify.annotations.NullMarked;
