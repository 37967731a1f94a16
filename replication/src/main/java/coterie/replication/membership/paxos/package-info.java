/**
 * Binds the metadata log to Multi-Paxos: creates and opens the log, and encodes its messages and
 * durable state.
 *
 * <p>Start with {@link coterie.replication.membership.paxos.PaxosLog}, then {@link
 * coterie.replication.membership.paxos.PaxosCodec} and {@link
 * coterie.replication.membership.paxos.DurableStateCodec}. Other packages use the interface in
 * {@code coterie.consensus}. Commands are opaque here.
 */
@NullMarked
package coterie.replication.membership.paxos;

import org.jspecify.annotations.NullMarked;
