/**
 * Anti-entropy repair, tombstone purging and scrubbing.
 *
 * <p>Start with {@link coterie.replication.repair.AntiEntropy}, {@link
 * coterie.replication.repair.RepairSession} and {@link coterie.replication.repair.RepairResponder},
 * in which two nodes compare their Merkle trees and exchange the differences. {@link
 * coterie.replication.repair.TombstoneCollector} and {@link coterie.replication.repair.PurgeProof}
 * purge tombstones. {@link coterie.replication.repair.Scrub} rereads all records to detect
 * corruption. The package is independent of client requests.
 *
 * <p>{@code AntiEntropy} retries pending comparisons every 3 s, even if periodic rounds are
 * disabled. A node that is delivering a backlog of hints skips every other periodic round, which
 * would send the same records. A {@code RepairSession} keeps about 4 MiB and 64 or 128 records in
 * flight. For a peer in another region, that count is up to eight times larger, so that the round
 * trip does not set the rate.
 *
 * <p>A {@code PurgePass} gathers due tombstones in batches of 256, and a shard has eight batches in
 * flight. {@code PurgeForecast} delays the next pass until a sixteenth of the remaining rows is
 * due, or the index has grown by a sixteenth. A purge thus costs at most 32 scanned rows. An index
 * by time would need no scan, but every delete would write it, and its purges would each touch
 * different pages. A tombstone must be flushed before its purge, or the loss of a commit log could
 * uncover its value. A replica that misses the second phase of a purge reintroduces only the
 * tombstone, which is purged again.
 *
 * <p>{@code ReplicaCountRaiser} raises a count by merging an empty record. That merge carries no
 * value, so it cannot restore one that was purged since the scan. A record with a count below the
 * earlier n was written with its own N, and stays as it is.
 */
@NullMarked
package coterie.replication.repair;

import org.jspecify.annotations.NullMarked;
