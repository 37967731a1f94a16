/**
 * Binds the metadata log to Multi-Paxos: creates and opens the log, and encodes its messages and
 * durable state.
 *
 * <p>Start with {@link coterie.cluster.paxos.PaxosLog}, then {@link
 * coterie.cluster.paxos.PaxosCodec} and {@link coterie.cluster.paxos.DurableStateCodec}. Other
 * packages use the interface in {@code coterie.consensus}. Commands are opaque here.
 */
@NullMarked
package coterie.cluster.paxos;

import org.jspecify.annotations.NullMarked;
