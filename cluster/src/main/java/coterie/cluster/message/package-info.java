/**
 * What all messages between nodes share, and the messages of membership. Every other protocol
 * declares its messages in its own package, with a {@link coterie.cluster.message.MessageTable}.
 *
 * <p>Start with {@link coterie.cluster.message.PeerRequest}, then {@link
 * coterie.cluster.message.PeerReply}. The package is independent of sockets and of how messages are
 * handled.
 */
@NullMarked
package coterie.cluster.message;

import org.jspecify.annotations.NullMarked;
