/**
 * The rules of strong keys: each key is a linearizable register, replicated on its primaries by
 * CASPaxos (Rystsov 2018).
 *
 * <p>Start with {@link coterie.cluster.register.RegisterState}, the content of a register, and
 * {@link coterie.cluster.register.Acceptor}, a replica's role. {@link
 * coterie.cluster.register.Proposer} changes a register, and {@link
 * coterie.cluster.register.QuorumRead} reads one. They are independent of time, messages and disks.
 * The caller must make a vote or promise durable before it is sent, except for the promises in
 * {@code VolatilePromises}.
 */
@NullMarked
package coterie.cluster.register;

import org.jspecify.annotations.NullMarked;
