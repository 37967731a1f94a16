/**
 * What a node reports about itself: its health, how far its replicas lag, the data that it has
 * lost, and the results of read checks.
 */
@NullMarked
package coterie.cluster.status;

import org.jspecify.annotations.NullMarked;
