/**
 * The Dynamo core. Start with {@link coterie.replication.OrdinaryShard}.
 *
 * <p>{@code quorum} coordinates reads and writes, and repairs what a read finds stale. {@code
 * replica} serves them, and has their messages. {@code hint} keeps writes for unreachable nodes,
 * {@code repair} compares Merkle trees, and {@code transfer} moves partitions. {@code purge}
 * removes tombstones, and {@code rollback} stops a rolled-back data directory from undoing that.
 */
@NullMarked
package coterie.replication;

import org.jspecify.annotations.NullMarked;
