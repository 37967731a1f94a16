/**
 * Anti-entropy repair and scrubbing.
 *
 * <p>Start with {@link coterie.replication.repair.AntiEntropy}, {@link
 * coterie.replication.repair.RepairSession} and {@link coterie.replication.RepairResponder}, in
 * which two nodes compare their Merkle trees and exchange the differences. {@link
 * coterie.replication.repair.Scrub} rereads all records to detect corruption. The package is
 * independent of client requests.
 *
 * <p>{@code AntiEntropy} retries pending comparisons every 3 s, even if periodic rounds are
 * disabled. A node that is delivering a backlog of hints skips every other periodic round, which
 * would send the same records. A {@code RepairSession} keeps about 4 MiB and 64 or 128 records in
 * flight. For a peer in another region, that count is up to eight times larger, so that the round
 * trip does not set the rate.
 *
 * <p>{@code ReplicaCountRaiser} raises a count by merging an empty record. That merge carries no
 * value, so it cannot restore one that was purged since the scan. A record with a count below the
 * earlier n was written with its own N, and stays as it is.
 */
@NullMarked
package coterie.replication.repair;

import org.jspecify.annotations.NullMarked;
