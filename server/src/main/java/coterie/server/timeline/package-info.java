/**
 * Logs what happens to the cluster, as one node sees it. {@link coterie.server.timeline.Timeline}
 * only observes the node, so the core needs no logger.
 */
@NullMarked
package coterie.server.timeline;

import org.jspecify.annotations.NullMarked;
