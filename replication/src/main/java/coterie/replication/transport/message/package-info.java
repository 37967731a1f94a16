/**
 * The messages between nodes, and their binary encoding.
 *
 * <p>Start with {@link coterie.replication.transport.message.PeerRequest}, then {@link
 * coterie.replication.transport.message.PeerReply}. The package is independent of sockets and of
 * how messages are handled.
 */
@NullMarked
package coterie.replication.transport.message;

import org.jspecify.annotations.NullMarked;
