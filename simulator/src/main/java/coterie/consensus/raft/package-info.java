/**
 * Raft (Ongaro and Ousterhout, "In Search of an Understandable Consensus Algorithm", 2014). In
 * reading order: {@link coterie.consensus.raft.RaftMessage}, {@code Follower}, {@code Leader},
 * {@link coterie.consensus.raft.Raft}. It is pure, and runs in the simulators alone.
 */
@NullMarked
package coterie.consensus.raft;

import org.jspecify.annotations.NullMarked;
