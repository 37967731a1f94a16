/**
 * Logs what happens to the cluster, as one node sees it. {@link coterie.server.timeline.Timeline}
 * only observes the node, so the core needs no logger.
 *
 * <p>{@code Timeline} logs changing counts once a minute. The rate limit of {@code StateLog} does
 * not apply to ring changes and upgrades. A node that bootstraps a cluster logs changes only once
 * it is ready.
 */
@NullMarked
package coterie.server.timeline;

import org.jspecify.annotations.NullMarked;
