/**
 * Requests for many keys: listings, range reads and prefix deletes, of ordinary and of strong keys.
 *
 * <p>Start with {@link coterie.features.scan.ScanCoordinator}, then read {@link
 * coterie.features.scan.ListOperation} and {@link coterie.features.scan.RangeOperation}. The
 * package builds on the quorums of single keys, which do not know it.
 *
 * <p>A {@code ScanOperation} also queries replicas that it can succeed without. It stops waiting
 * for one at once if it is unresponsive, or if it fails a probe and the result is complete without
 * it. Otherwise a range read waits for the fallback delay, and a listing for half of its timeout,
 * or a third if the replica has stalled.
 */
@NullMarked
package coterie.features.scan;

import org.jspecify.annotations.NullMarked;
