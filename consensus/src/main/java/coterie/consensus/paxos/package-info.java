/**
 * Multi-Paxos: how the members agree on the log.
 *
 * <p>In reading order: {@link coterie.consensus.paxos.Ballot}, {@link
 * coterie.consensus.paxos.PaxosMessage}, {@code Acceptor}, {@code Proposer}, {@link
 * coterie.consensus.paxos.Paxos}. How it works is told in {@code docs/internals/consensus.md}.
 *
 * <p>Pure: it is told the time and given randomness, and returns what is to be stored and sent. It
 * knows nothing of what the log is about, of disks, of the network, or of who can be reached.
 */
@NullMarked
package coterie.consensus.paxos;

import org.jspecify.annotations.NullMarked;
