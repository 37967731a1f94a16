/** The node's own files in its data directory, and the recovery of a cluster from them. */
@NullMarked
package coterie.server.directory;

import org.jspecify.annotations.NullMarked;
