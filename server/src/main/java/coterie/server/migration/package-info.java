/** Reads the node files that only older releases write. */
@NullMarked
package coterie.server.migration;

import org.jspecify.annotations.NullMarked;
