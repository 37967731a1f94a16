/** Several nodes in one process, for {@code coterie dev}. Start with {@code LocalCluster}. */
@NullMarked
package coterie.server.local;

import org.jspecify.annotations.NullMarked;
