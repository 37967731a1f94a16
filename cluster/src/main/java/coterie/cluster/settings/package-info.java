/** The settings of a node that its shards read. Start with {@code NodeSettings}. */
@NullMarked
package coterie.cluster.settings;

import org.jspecify.annotations.NullMarked;
