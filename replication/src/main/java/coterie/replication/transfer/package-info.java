/**
 * Moves partitions between nodes when the ring changes.
 *
 * <p>Start with {@link coterie.replication.transfer.Transfers}. A new owner fetches its partitions
 * ({@link coterie.replication.transfer.PartitionFetch}), and a former owner hands over its records
 * before it drops them ({@link coterie.replication.transfer.Handover}). The package is independent
 * of how the ring is decided.
 */
@NullMarked
package coterie.replication.transfer;

import org.jspecify.annotations.NullMarked;
