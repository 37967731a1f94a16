/**
 * A shard's sorted tables, and the checksums with which every read of them is verified. Start with
 * {@code SortedTables} and {@code Tables}.
 *
 * <p>{@code RowChecksums} groups the checksums in blocks of up to 64 consecutive keys, and each
 * flush updates a row and its block in one transaction. A listed key without a row has vanished,
 * and a row without a listed key was never stored. {@code ChecksumCache} holds up to 8 MiB of
 * recently used checksums for each shard.
 *
 * <p>{@code DecodedMapCache} takes an eighth of {@code limits.bytes}, divided among the shards.
 * When {@code DeletedRunCache} is full, it drops the shortest runs and merges the blocks of the
 * others. A key that a transaction holds is never part of a run.
 */
@NullMarked
package coterie.storage.core.tables;

import org.jspecify.annotations.NullMarked;
