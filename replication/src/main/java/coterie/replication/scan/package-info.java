/**
 * Requests for many keys: listings, range reads and prefix deletes, of ordinary and of strong keys.
 *
 * <p>Start with {@link coterie.replication.scan.ScanCoordinator}, then read {@link
 * coterie.replication.scan.ListOperation} and {@link coterie.replication.scan.RangeOperation}. The
 * package builds on the quorums of single keys, which do not know it.
 */
@NullMarked
package coterie.replication.scan;

import org.jspecify.annotations.NullMarked;
