/**
 * The protocol-independent part of the replicated log: learning, catch-up, proposals and durable
 * state. Start with {@link coterie.consensus.member.LogNode}, {@link
 * coterie.consensus.member.Participant} and {@link coterie.consensus.member.Voter}, which the
 * protocols implement. This package depends on none of them.
 */
@NullMarked
package coterie.consensus.member;

import org.jspecify.annotations.NullMarked;
