package coterie.storage.map;

import coterie.storage.map.CounterRemoval.Share;
import coterie.storage.version.Actor;
import coterie.storage.version.CausalContext;
import coterie.storage.version.Dot;
import coterie.storage.version.EntryCounts;
import coterie.storage.version.EntryLayout;
import coterie.storage.version.MapExpiry;
import coterie.storage.version.Sibling;
import coterie.storage.version.Siblings;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.function.LongSupplier;
import java.util.stream.Stream;

/**
 * The rules for {@link CounterRemoval}s, which make a counter the sum of the increments that no
 * removal has seen. They are ordinary siblings, so merging needs no rule for them.
 */
public final class CounterRemovals {

    /** Successive shares, of which the actor extends only the latest. */
    private record Series(String field, Actor actor, boolean isBlock) {

        static Series of(CounterRemoval removal) {
            Share share = removal.share();
            return new Series(share.field(), share.origin().actor(), share.isBlock());
        }
    }

    private CounterRemovals() {}

    /** What a write removes from a map's counters. */
    public static final class Plan {

        private final List<Sibling> whole = new ArrayList<>(0);
        private final List<Sibling> expired = new ArrayList<>(0);
        private final List<CounterRemoval> parts = new ArrayList<>(0);
        private final List<Subtotal> seenOfParts = new ArrayList<>(0);

        /** The subtotals that the write must supersede. */
        public List<Sibling> whole() {
            return whole;
        }

        public boolean isEmpty() {
            return whole.isEmpty() && expired.isEmpty() && parts.isEmpty();
        }

        /** Adds a subtotal that the write drops with its generation. */
        public void addExpired(Sibling total) {
            expired.add(total);
        }

        void removeWhole(Sibling total) {
            whole.add(total);
        }

        void removePart(Subtotal share, CounterRemoval removal) {
            parts.add(removal);
            seenOfParts.add(share.seenBy(removal));
        }
    }

    /**
     * The write that issues removals.
     *
     * @param nextCounter issues the actor's dots
     */
    public record Writer(Actor actor, LongSupplier nextCounter, long writtenAtMillis) {

        Dot nextDot() {
            return new Dot(actor, nextCounter.getAsLong());
        }
    }

    /**
     * Completes a write that has superseded siblings by their dots. It restores the earlier
     * removals, whose shares may still arrive, and records the shares and the request ids that the
     * write has removed.
     */
    public static Siblings record(Siblings before, Siblings after, Plan plan, Writer writer) {
        List<Sibling> values = new ArrayList<>(after.values());
        values.removeIf(sibling -> sibling.value().isCounterRemoval());
        values.addAll(allIn(before));
        CausalContext context = after.context();
        // A map has receipts only if every member can read them, and removed ids too.
        if (EntryCounts.of(after.values()).receipts() > 0) {
            List<Subtotal> removed = new ArrayList<>(plan.seenOfParts);
            plan.whole.forEach(total -> removed.add(Subtotal.of(total)));
            for (MapReceipts.RemovedIds block : MapReceipts.blocksFor(removed)) {
                Dot dot = writer.nextDot();
                values.add(new Sibling(dot, block.writtenAtMillis(), block.content()));
                context = context.withAllUpTo(dot);
            }
        }
        for (CounterRemoval part : plan.parts) {
            // The share stays, so its earlier removals are not idle. A collector would otherwise
            // leave one each time that it clears a busy counter.
            values.removeIf(sibling ->
                    sibling.value().isCounterRemoval()
                            && CounterRemoval.decode(sibling).isIncludedIn(part));
            Dot dot = writer.nextDot();
            values.add(new Sibling(dot, writer.writtenAtMillis, part.toContent(false)));
            context = context.withAllUpTo(dot);
        }
        List<Sibling> gone = Stream.concat(plan.whole.stream(), plan.expired.stream()).toList();
        return add(context, values, latestOf(gone), false, writer).withFinished(after.finished());
    }

    /**
     * Completes an update that has shortened the map's expiry. A replica that misses it may extend
     * its share after the new expiry, and so carry the whole share into the next generation. These
     * removals apply once the current generation has ended.
     */
    public static Siblings recordForExpiry(Siblings siblings, MapExpiry expiry, Writer writer) {
        List<Sibling> values = new ArrayList<>(siblings.values());
        Map<Series, CounterRemoval> latest =
                latestOf(values.stream().filter(sibling -> !expiry.hasExpired(sibling)).toList());
        Set<Dot> outdated = new HashSet<>();
        for (Sibling sibling : allIn(siblings)) {
            CounterRemoval earlier = CounterRemoval.decode(sibling);
            CounterRemoval next = latest.get(Series.of(earlier));
            if (earlier.equals(next)) {
                latest.remove(Series.of(earlier));
            } else if (next != null
                    && CounterRemoval.awaitsExpiry(sibling)
                    && !expiry.precedesEnd(sibling)) {
                outdated.add(sibling.dot());
            }
        }
        values.removeIf(sibling -> outdated.contains(sibling.dot()));
        return add(siblings.context(), values, latest, true, writer)
                .withFinished(siblings.finished());
    }

    private static Map<Series, CounterRemoval> latestOf(List<Sibling> siblings) {
        Map<Series, CounterRemoval> latest = new LinkedHashMap<>();
        for (Sibling sibling : siblings) {
            Subtotal total = sibling.value().isCounterTotal() ? Subtotal.of(sibling) : null;
            if (total != null && total.isShare()) {
                CounterRemoval removal = CounterRemoval.of(total);
                latest.merge(Series.of(removal), removal, CounterRemovals::later);
            }
        }
        return latest;
    }

    /** Also drops the idle removals that the new ones make obsolete. */
    private static Siblings add(
            CausalContext context,
            List<Sibling> values,
            Map<Series, CounterRemoval> added,
            boolean awaitExpiry,
            Writer writer) {
        Set<Dot> dropped = new HashSet<>();
        for (Sibling sibling : idle(values)) {
            CounterRemoval earlier = CounterRemoval.decode(sibling);
            CounterRemoval next = added.get(Series.of(earlier));
            if (next != null && next.seenCounter() >= earlier.seenCounter()) {
                dropped.add(sibling.dot());
            }
        }
        // Record no removal for the writer's own shares. A removal only corrects later versions of
        // a share, and the writer will not extend a share that it has removed.
        added.keySet().removeIf(series -> series.actor().equals(writer.actor));
        values.removeIf(sibling -> dropped.contains(sibling.dot()));
        Dot dot = null;
        for (CounterRemoval removal : added.values()) {
            dot = writer.nextDot();
            values.add(new Sibling(dot, writer.writtenAtMillis, removal.toContent(awaitExpiry)));
        }
        return Siblings.of(dot == null ? context : context.withAllUpTo(dot), values);
    }

    private static CounterRemoval later(CounterRemoval first, CounterRemoval second) {
        return first.seenCounter() >= second.seenCounter() ? first : second;
    }

    private static List<Sibling> allIn(Siblings siblings) {
        return EntryCounts.of(siblings.values()).removals() == 0
                ? List.of()
                : siblings.values().stream()
                        .filter(sibling -> sibling.value().isCounterRemoval())
                        .toList();
    }

    /** Of the removals that apply, the one that has seen the most of each share. */
    static Map<Share, CounterRemoval> byShare(Siblings siblings) {
        Map<Share, CounterRemoval> byShare = new HashMap<>();
        for (Sibling sibling : allIn(siblings)) {
            if (!CounterRemoval.awaitsExpiry(sibling)) {
                CounterRemoval removal = CounterRemoval.decode(sibling);
                byShare.merge(removal.share(), removal, CounterRemovals::later);
            }
        }
        return byShare;
    }

    /** The removals whose share is not among these siblings. */
    static List<Sibling> idle(List<Sibling> siblings) {
        List<Sibling> removals = new ArrayList<>();
        Set<Dot> origins = new HashSet<>();
        for (Sibling sibling : siblings) {
            if (sibling.value().isCounterRemoval()) {
                removals.add(sibling);
            } else if (sibling.value().isCounterTotal() && sibling.value().revision() == 0) {
                origins.add(EntryLayout.originOf(sibling));
            }
        }
        removals.removeIf(
                removal -> origins.contains(CounterRemoval.decode(removal).share().origin()));
        return removals;
    }
}
