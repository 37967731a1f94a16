/**
 * The log replication that Raft and ZAB share. Followers copy the leader's {@link
 * coterie.consensus.history.History}, and its committed prefix fills the slots of the metadata log.
 * Read that class first, then {@link coterie.consensus.history.Journal}, {@link
 * coterie.consensus.history.Followers} and {@link coterie.consensus.history.AppendPlanner}. This
 * package knows nothing about elections.
 */
@NullMarked
package coterie.consensus.history;

import org.jspecify.annotations.NullMarked;
