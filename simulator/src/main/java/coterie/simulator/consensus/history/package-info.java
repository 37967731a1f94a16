/**
 * The log replication that Raft and ZAB share. Followers copy the leader's {@link
 * coterie.simulator.consensus.history.History}, and its committed prefix fills the slots of the
 * metadata log. Read that class first, then {@link coterie.simulator.consensus.history.Journal},
 * {@link coterie.simulator.consensus.history.Followers} and {@link
 * coterie.simulator.consensus.history.AppendPlanner}. This package knows nothing about elections.
 */
@NullMarked
package coterie.simulator.consensus.history;

import org.jspecify.annotations.NullMarked;
