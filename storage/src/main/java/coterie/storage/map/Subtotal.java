package coterie.storage.map;

import coterie.storage.version.EntryLayout;
import coterie.storage.version.Sibling;
import coterie.storage.version.Siblings;
import java.math.BigInteger;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.TreeMap;
import org.jspecify.annotations.Nullable;

/**
 * One entry of a counter.
 *
 * @param entry the entry, or null if it is a block
 * @param ids its increments with request ids, or null if it has none
 */
record Subtotal(Sibling sibling, @Nullable MapEntry entry, @Nullable IdBlock ids) {

    /** The subtotals of each counter, sorted by dot, without what removals have seen of them. */
    static Map<String, List<Subtotal>> byField(Siblings siblings) {
        Map<String, List<Subtotal>> byField = new TreeMap<>();
        Map<CounterRemoval.Share, CounterRemoval> removals = CounterRemovals.byShare(siblings);
        Map<String, Set<IdBlock.IdHash>> removedIds = MapReceipts.removedIds(siblings);
        for (Sibling sibling : siblings.values()) {
            if (sibling.value().isCounterTotal()) {
                Subtotal total = of(sibling);
                CounterRemoval removal =
                        removals.isEmpty() || !total.isShare() ? null : removals.get(total.share());
                total = removal == null ? total : total.without(removal);
                Set<IdBlock.IdHash> hidden = removedIds.get(total.field());
                total = hidden == null ? total : total.without(hidden);
                byField.computeIfAbsent(total.field(), _ -> new ArrayList<>()).add(total);
            }
        }
        return byField;
    }

    static Subtotal of(Sibling sibling) {
        MapEntry entry = MapEntry.of(sibling);
        if (entry == null || !entry.hasRequestId()) {
            return new Subtotal(sibling, entry, IdBlock.of(sibling));
        }
        IdBlock.IdHash id = IdBlock.IdHash.of(entry.text());
        return new Subtotal(
                sibling, entry, IdBlock.empty(entry.field()).plus(id, entry.total().longValue()));
    }

    private Subtotal without(CounterRemoval removal) {
        return entry != null
                ? new Subtotal(
                        sibling,
                        new MapEntry(
                                entry.kind(),
                                entry.field(),
                                "",
                                entry.total().subtract(removal.seen()),
                                0),
                        null)
                : new Subtotal(
                        sibling,
                        null,
                        Objects.requireNonNull(ids)
                                .filter(i -> i >= removal.seen().intValueExact()));
    }

    private Subtotal without(Set<IdBlock.IdHash> removed) {
        IdBlock all = ids;
        return all == null
                ? this
                : new Subtotal(sibling, entry, all.filter(i -> !removed.contains(all.id(i))));
    }

    /** The part of this share that a removal has seen, as far as it has request ids. */
    Subtotal seenBy(CounterRemoval removal) {
        return new Subtotal(
                sibling,
                entry,
                ids == null ? null : ids.filter(i -> i < removal.seen().intValueExact()));
    }

    /** Whether an earlier version of this share can have had this total or number of ids. */
    boolean mayHaveHeld(BigInteger seen) {
        return ids == null
                || (seen.signum() > 0 && seen.compareTo(BigInteger.valueOf(ids.size())) < 0);
    }

    /** Whether all its increments have been removed. */
    boolean isEmpty() {
        return ids != null && ids.size() == 0;
    }

    /** Whether it is of a kind that its actor extends. */
    boolean isShare() {
        return entry == null || entry.isRunningTotal();
    }

    CounterRemoval.Share share() {
        return new CounterRemoval.Share(field(), EntryLayout.originOf(sibling), isBlock());
    }

    boolean isBlock() {
        return entry == null;
    }

    String field() {
        return entry != null ? entry.field() : Objects.requireNonNull(ids).field();
    }
}
