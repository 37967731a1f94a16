/**
 * Anti-entropy repair, tombstone purging and scrubbing.
 *
 * <p>Start with {@link coterie.replication.repair.AntiEntropy}, {@link
 * coterie.replication.repair.RepairSession} and {@link coterie.replication.repair.RepairResponder},
 * in which two nodes compare their Merkle trees and exchange the differences. {@link
 * coterie.replication.repair.TombstoneCollector} and {@link coterie.replication.repair.PurgeProof}
 * purge tombstones. {@link coterie.replication.repair.Scrub} rereads all records to detect
 * corruption. The package is independent of client requests.
 */
@NullMarked
package coterie.replication.repair;

import org.jspecify.annotations.NullMarked;
