/**
 * This node's replicas of a shard's keys.
 *
 * <p>{@link coterie.replication.replica.Replica} serves other nodes. {@link
 * coterie.replication.replica.CorruptRecords} recovers corrupt records from the other replicas. The
 * package is independent of clients and of quorum counting.
 *
 * <p>{@code RecordRecovery} stores {@code Siblings.LOST} as soon as a record fails its checksum. In
 * a merge, that record beats only a missing one, so a late copy or a new write replaces it. It is
 * never purged, and accepting the loss overwrites it with a tombstone. {@code LostKeys} names up to
 * 1,024 such keys at a time, once all replicas have responded.
 */
@NullMarked
package coterie.replication.replica;

import org.jspecify.annotations.NullMarked;
