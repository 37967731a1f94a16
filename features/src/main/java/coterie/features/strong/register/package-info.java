/**
 * CASPaxos (Rystsov 2018), by which a strong key's register is replicated on its primaries, and its
 * messages.
 *
 * <p>Start with {@link coterie.features.strong.register.Acceptor}, a replica's role. {@link
 * coterie.features.strong.register.Proposer} changes a register, and {@link
 * coterie.features.strong.register.QuorumRead} reads one. They are independent of time, sockets and
 * disks. The caller must make a vote or promise durable before it is sent, except for the promises
 * in {@code VolatilePromises}.
 */
@NullMarked
package coterie.features.strong.register;

import org.jspecify.annotations.NullMarked;
