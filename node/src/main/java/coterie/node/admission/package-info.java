/**
 * Divides a node's time between its callers. {@link coterie.node.admission.FairShares} decides when
 * each request starts, and which are shed. Threads, clocks and HTTP are unknown here.
 */
@NullMarked
package coterie.node.admission;

import org.jspecify.annotations.NullMarked;
