/**
 * What the transport reports: its counters, the state of each peer, and why it rejected a
 * connection.
 */
@NullMarked
package coterie.cluster.transport.status;

import org.jspecify.annotations.NullMarked;
