/**
 * Causality tracking with dotted version vectors: which writes supersede which, and how replicas
 * merge.
 *
 * <p>Reading order: {@link coterie.storage.version.Dot}, {@link
 * coterie.storage.version.CausalContext}, {@link coterie.storage.version.Siblings}. These are pure
 * values, independent of encodings, disks, clocks and nodes.
 *
 * <p>A touch keeps the dot and the write time of each live {@code Sibling}, and raises its revision
 * by the milliseconds that it adds, and at least by 1. Under one dot, a merge keeps the higher
 * revision, and then the later expiry. The touch also adds a dot without a sibling to the context,
 * so that a replica that has missed it counts as stale.
 *
 * <p>Only an update that changes a map's expiry writes an {@code ExpiryMarker}. A marker from any
 * other update would survive a concurrent delete, and make the key's next map expire. Ten seconds
 * after the expiry, each replica seals the marker by raising its revision, which gives change feeds
 * their event. The entries that {@code MapExpiry} hides are removed by a purge if the whole map has
 * expired, and otherwise by a fold for which all replicas report the sealed markers. An update that
 * has read the markers also removes those that are older than the last four ended markers, or that
 * fill the map, so that a map stays bounded while a member is down.
 *
 * <p>A replica applies a {@code MapPatch} if it has seen the patch's whole base context. Otherwise
 * it waits up to 50 ms for the missing update, and then requests the whole record. The commit log
 * holds patches too, except for a map's first update after each flush. Replay thus never depends on
 * the record in LMDB, which a flush may already have replaced.
 */
@NullMarked
package coterie.storage.version;

import org.jspecify.annotations.NullMarked;
