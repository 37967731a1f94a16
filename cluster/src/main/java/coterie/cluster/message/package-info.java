/**
 * The messages between nodes, and their binary encoding.
 *
 * <p>Start with {@link coterie.cluster.message.PeerRequest}, then {@link
 * coterie.cluster.message.PeerReply}. The package is independent of sockets and of how messages are
 * handled.
 */
@NullMarked
package coterie.cluster.message;

import org.jspecify.annotations.NullMarked;
