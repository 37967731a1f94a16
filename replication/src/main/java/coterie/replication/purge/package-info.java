/**
 * Purges a tombstone once no replica and no hint can bring the deleted value back, and folds the
 * entries of counters under the same proof. Start with {@code TombstoneCollector}.
 *
 * <p>A {@code PurgePass} gathers due tombstones in batches of 256, and a shard has eight batches in
 * flight. {@code PurgeForecast} delays the next pass until a sixteenth of the remaining rows is
 * due, or the index has grown by a sixteenth. A purge thus costs at most 32 scanned rows. An index
 * by time would need no scan, but every delete would write it, and its purges would each touch
 * different pages. A tombstone must be flushed before its purge, or the loss of a commit log could
 * uncover its value. A replica that misses the second phase of a purge reintroduces only the
 * tombstone, which is purged again.
 */
@NullMarked
package coterie.replication.purge;

import org.jspecify.annotations.NullMarked;
