/**
 * Maps of counters, sets, registers and flags. A map is stored under one key, with one sibling for
 * each entry.
 *
 * <p>{@code CounterRemovals} records the shares that a clear, a delete or an import removes, or
 * that a write drops as expired. A coordinator records nothing for its own shares, because it has
 * their last version. Of several records for one share, the one that has seen the latest version
 * counts. Later writes keep the records even if their context covers them, and only a purge or a
 * fold frees them. A client's context carries the totals that it has seen as {@code SeenCounters}.
 * A coordinator that lacks part of that context first reads the key from a majority. An update that
 * shortens the map's expiry by more than a second also records the shares, because a replica that
 * misses it could extend its share after the new expiry.
 *
 * <p>{@code MapReceipts} remembers the updates that have a request id, also after their entries are
 * gone.
 *
 * <p>{@code CounterFolding} is due when a map has more than 16 request ids, 16 totals in one
 * counter, 64 surplus totals in all, 16 removal records, or 1 KiB of receipts. The sum keeps the
 * least dot and raises the entry's revision, which a merge prefers. Only primaries coordinate
 * updates of maps, because the purge proof cannot tell when the actor of a fallback's hint has
 * ended.
 *
 * <p>Once a map has 10,000 entries for request ids, an actor appends further ids to an {@code
 * IdBlock} of up to 64. It stops extending a block that has been idle for 5 minutes, so a block
 * that is listed for folding is final. A retry at another replica can put an id into two blocks. A
 * read counts it once, and a fold leaves it to the entry that stays. The first primary must know
 * that entry, so a replica does not report a block that shares an id with an entry that arrived
 * after the listing.
 */
@NullMarked
package coterie.storage.map;

import org.jspecify.annotations.NullMarked;
