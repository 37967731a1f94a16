/**
 * Multi-Paxos, the consensus protocol of the replicated log.
 *
 * <p>Reading order: {@link coterie.consensus.paxos.Ballot}, {@link
 * coterie.consensus.paxos.PaxosMessage}, {@link coterie.consensus.paxos.Acceptor}, {@link
 * coterie.consensus.paxos.Proposer}, {@link coterie.consensus.paxos.Paxos}. {@code
 * docs/internals/consensus.md} describes the design.
 *
 * <p>The code is pure: it receives the time and a source of randomness, and returns what to persist
 * and send. It is independent of the log's contents, disks, the network and failure detection.
 */
@NullMarked
package coterie.consensus.paxos;

import org.jspecify.annotations.NullMarked;
