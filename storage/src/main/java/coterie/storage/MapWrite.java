package coterie.storage;

import coterie.storage.map.MapEntry;
import coterie.storage.map.MapUpdate;
import coterie.storage.version.Actor;
import coterie.storage.version.CausalContext;
import coterie.storage.version.Dot;
import coterie.storage.version.Sibling;
import coterie.storage.version.Siblings;
import coterie.storage.version.Tombstone;
import coterie.storage.version.Value;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;

/**
 * An update that applies a client's update of a map at a primary. Each new entry takes a fresh dot,
 * and supersedes the entries of its identity. The answer of its result is the context before those
 * dots.
 *
 * @param read what a read has found for its removals, or {@link Siblings#NONE}. It is merged,
 *     because joining a context alone would remove every entry that this replica lacks
 * @param seen the client's context, to which removals are limited, or null
 * @param writtenAtMillis the coordinator's clock
 * @param copies the request's N
 * @param clusterMillis the cluster time, which an update with a request id requires
 */
public record MapWrite(
        MapUpdate update,
        Siblings read,
        @Nullable CausalContext seen,
        long writtenAtMillis,
        int copies,
        long clusterMillis)
        implements Update {

    /** An entry that has no dot yet. */
    private record Draft(MapEntry entry, long millis) {}

    @Override
    public Change apply(RecordLookup held, DotSource dots) {
        if (read.context().greatestCounterOf(dots.incarnation()) > dots.last()) {
            dots.renew();
        }
        Siblings merged = read.context().isEmpty() ? held.siblings() : held.siblings().merge(read);
        Siblings before = merged.withoutExpired(clusterMillis);
        StoredRecord record = held instanceof RecordLookup.Found found ? found.record() : null;
        Actor actor = record == null ? null : record.actor();
        Actor running = actor != null && actor.incarnation() == dots.incarnation() ? actor : null;
        int most = record == null ? copies : Math.max(copies, record.copies());

        Map<MapEntry.Identity, Draft> drafts = drafts();
        Predicate<MapEntry> isNamed = removals();
        List<Sibling> kept = new ArrayList<>(before.values().size() + drafts.size());
        for (Sibling sibling : before.values()) {
            MapEntry entry = MapEntry.of(sibling);
            if (entry == null) {
                if (!sibling.isTombstone()) {
                    return Change.WrongType.WRONG_TYPE;
                }
            } else if (entry.hasRequestId() && drafts.containsKey(entry.identity())) {
                // An earlier attempt was applied, but may not have reached W replicas.
                return new Change.Store(
                        new StoredRecord(before, most, actor, held.verified()), before.context());
            } else if (!(isNamed.test(entry) && wasFound(sibling))
                    && !supersede(sibling, entry, running, drafts)) {
                kept.add(sibling);
            }
        }

        List<Value> values = new ArrayList<>(drafts.size());
        drafts.values().forEach(draft -> values.add(draft.entry().toContent()));
        Change.WriteRejection rejection = overLimit(before, kept, values);
        if (rejection != null) {
            return rejection;
        }
        Dot dot = CoordinatedWrite.freshDot(held, dots);
        if (drafts.isEmpty()) {
            // Without a dot, replicas would have equal contexts but different entries.
            kept.add(new Sibling(dot, writtenAtMillis, Tombstone.TOMBSTONE));
        }
        int index = 0;
        for (Draft draft : drafts.values()) {
            dot = index == 0 ? dot : new Dot(dot.actor(), dots.next());
            kept.add(new Sibling(dot, draft.millis(), values.get(index++)));
        }
        Siblings after = Siblings.of(before.context().withVector(dot), kept);
        return new Change.Store(
                new StoredRecord(after, most, dot.actor(), held.verified()), before.context());
    }

    private Map<MapEntry.Identity, Draft> drafts() {
        Map<MapEntry.Identity, Draft> drafts = new LinkedHashMap<>();
        for (MapEntry entry : update.added()) {
            drafts.put(
                    entry.identity(),
                    new Draft(entry, entry.hasRequestId() ? clusterMillis : writtenAtMillis));
        }
        return drafts;
    }

    private Predicate<MapEntry> removals() {
        if (!update.hasRemovals()) {
            return _ -> false;
        }
        Set<MapEntry> removed = new HashSet<>(update.removed());
        Set<String> cleared = new HashSet<>(update.cleared());
        return entry -> cleared.contains(entry.field()) || removed.contains(entry);
    }

    /** A total goes as it was read, because its dot changes with every increment. */
    private boolean wasFound(Sibling sibling) {
        return read.context().covers(sibling.dot())
                && (seen == null || sibling.value().isTotal() || seen.covers(sibling.dot()));
    }

    /** Returns whether a new entry replaces this one, and then carries its total or time over. */
    private static boolean supersede(
            Sibling sibling,
            MapEntry entry,
            @Nullable Actor running,
            Map<MapEntry.Identity, Draft> drafts) {
        MapEntry.Identity identity = entry.identity();
        Draft draft = drafts.get(identity);
        if (draft == null) {
            return false;
        }
        switch (entry.kind()) {
            case COUNTER -> {
                if (!entry.isRunningTotal() || !sibling.dot().actor().equals(running)) {
                    return false;
                }
                drafts.put(identity, new Draft(draft.entry().plus(entry), draft.millis()));
            }
            case REGISTER ->
                    drafts.put(
                            identity,
                            new Draft(
                                    draft.entry(),
                                    Math.max(
                                            draft.millis(),
                                            HybridClock.after(sibling.writtenAtMillis()))));
            case SET, FLAG -> {}
        }
        return true;
    }

    /** Merges can exceed the limits, so only growth is rejected. */
    private Change.@Nullable WriteRejection overLimit(
            Siblings before, List<Sibling> kept, List<Value> added) {
        int count = kept.size() + added.size();
        if (count > MapUpdate.MAX_ENTRIES
                && count > before.values().stream().filter(one -> !one.isTombstone()).count()) {
            return new Change.TooManySiblings(MapUpdate.MAX_ENTRIES);
        }
        long bytes = 0;
        for (Sibling sibling : kept) {
            bytes += sibling.value().sizeBytes();
        }
        for (Value value : added) {
            bytes += value.sizeBytes();
        }
        return bytes > update.maxBytes() && bytes > before.sizeBytes()
                ? new Change.SiblingsTooLarge(update.maxBytes())
                : null;
    }

    @Override
    public long sizeBytes() {
        long bytes = read.heapBytes();
        for (MapEntry entry : update.added()) {
            bytes += entry.field().length() + entry.text().length();
        }
        return bytes;
    }

    @Override
    public boolean mayUseReserve() {
        return update.added().isEmpty();
    }
}
