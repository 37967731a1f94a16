/**
 * What Raft and ZAB have in common: a leader's {@link coterie.consensus.history.History}, which its
 * followers copy, and whose committed part fills the slots of the log. Then read {@link
 * coterie.consensus.history.Journal}, {@link coterie.consensus.history.Followers} and {@link
 * coterie.consensus.history.Agenda}. It knows of no election.
 */
@NullMarked
package coterie.consensus.history;

import org.jspecify.annotations.NullMarked;
