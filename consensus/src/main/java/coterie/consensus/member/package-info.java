/**
 * What each member does for the log, whichever protocol decides: it learns, teaches, proposes and
 * keeps all that on its disk. Read {@link coterie.consensus.member.LogNode}, {@link
 * coterie.consensus.member.Participant} and {@link coterie.consensus.member.Voter}, behind which
 * the protocols stand. It knows none of them.
 */
@NullMarked
package coterie.consensus.member;

import org.jspecify.annotations.NullMarked;
