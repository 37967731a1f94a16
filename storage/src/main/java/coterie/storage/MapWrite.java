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
 * An update that applies a client's map update at a primary. Each new entry gets a fresh dot, and
 * supersedes the entries with the same identity. The context returned to the client excludes those
 * new dots.
 *
 * @param readSiblings the result of the read that precedes an update with removals, or {@link
 *     Siblings#NONE}. The siblings are merged in, because merging only their context would remove
 *     every entry that this replica lacks
 * @param context the client's context, to which removals are limited, or null
 * @param writtenAtMillis the coordinator's clock
 * @param replicaCount the request's N
 * @param clusterMillis the cluster time, which an update with a request id requires
 */
public record MapWrite(
        MapUpdate update,
        Siblings readSiblings,
        @Nullable CausalContext context,
        long writtenAtMillis,
        int replicaCount,
        long clusterMillis)
        implements Update {

    /** An entry that has no dot yet. */
    private record Draft(MapEntry entry, long timestampMillis) {}

    @Override
    public Change apply(RecordLookup current, DotSource dotSource) {
        if (readSiblings.context().greatestCounterOf(dotSource.incarnation())
                > dotSource.lastCounter()) {
            dotSource.renewIncarnation();
        }
        Siblings merged =
                readSiblings.context().isEmpty()
                        ? current.siblings()
                        : current.siblings().merge(readSiblings);
        Siblings existing = merged.withoutExpired(clusterMillis);
        StoredRecord record = current instanceof RecordLookup.Found found ? found.record() : null;
        Actor actor = record == null ? null : record.actor();
        Actor activeActor =
                actor != null && actor.incarnation() == dotSource.incarnation() ? actor : null;
        int maxReplicaCount =
                record == null ? replicaCount : Math.max(replicaCount, record.replicaCount());

        Map<MapEntry.Identity, Draft> drafts = drafts();
        Predicate<MapEntry> isRemovalTarget = removalFilter();
        List<Sibling> retained = new ArrayList<>(existing.values().size() + drafts.size());
        for (Sibling sibling : existing.values()) {
            MapEntry entry = MapEntry.of(sibling);
            if (entry == null) {
                if (!sibling.isTombstone()) {
                    return Change.WrongType.WRONG_TYPE;
                }
            } else if (entry.hasRequestId() && drafts.containsKey(entry.identity())) {
                // An earlier attempt was applied, but may not have reached W replicas.
                return new Change.Store(
                        new StoredRecord(existing, maxReplicaCount, actor, current.verified()),
                        existing.context());
            } else if (!(isRemovalTarget.test(entry) && wasObserved(sibling))
                    && !trySupersede(sibling, entry, activeActor, drafts)) {
                retained.add(sibling);
            }
        }

        List<Value> values = new ArrayList<>(drafts.size());
        drafts.values().forEach(draft -> values.add(draft.entry().toContent()));
        Change.WriteRejection rejection = checkLimits(existing, retained, values);
        if (rejection != null) {
            return rejection;
        }
        Dot dot = CoordinatedWrite.freshDot(current, dotSource);
        if (drafts.isEmpty()) {
            // Without a dot, replicas would have equal contexts but different entries.
            retained.add(new Sibling(dot, writtenAtMillis, Tombstone.TOMBSTONE));
        }
        int index = 0;
        for (Draft draft : drafts.values()) {
            dot = index == 0 ? dot : new Dot(dot.actor(), dotSource.nextCounter());
            retained.add(new Sibling(dot, draft.timestampMillis(), values.get(index++)));
        }
        Siblings updated = Siblings.of(existing.context().withAllUpTo(dot), retained);
        return new Change.Store(
                new StoredRecord(updated, maxReplicaCount, dot.actor(), current.verified()),
                existing.context());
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

    private Predicate<MapEntry> removalFilter() {
        if (!update.hasRemovals()) {
            return _ -> false;
        }
        Set<MapEntry> removed = new HashSet<>(update.removed());
        Set<String> cleared = new HashSet<>(update.removedFields());
        return entry -> cleared.contains(entry.field()) || removed.contains(entry);
    }

    /**
     * Whether a removal has observed this entry. A counter's subtotal gets a new dot with every
     * increment, so it is checked only against the preceding read, and not against the client's
     * context.
     */
    private boolean wasObserved(Sibling sibling) {
        return readSiblings.context().covers(sibling.dot())
                && (context == null
                        || sibling.value().isCounterTotal()
                        || context.covers(sibling.dot()));
    }

    /**
     * Returns whether a draft replaces this entry. If so, a counter's draft adds the old subtotal,
     * and a register's draft gets a later timestamp than the old entry.
     */
    private static boolean trySupersede(
            Sibling sibling,
            MapEntry entry,
            @Nullable Actor activeActor,
            Map<MapEntry.Identity, Draft> drafts) {
        MapEntry.Identity identity = entry.identity();
        Draft draft = drafts.get(identity);
        if (draft == null) {
            return false;
        }
        switch (entry.kind()) {
            case COUNTER -> {
                if (!entry.isRunningTotal() || !sibling.dot().actor().equals(activeActor)) {
                    return false;
                }
                drafts.put(identity, new Draft(draft.entry().plus(entry), draft.timestampMillis()));
            }
            case REGISTER ->
                    drafts.put(
                            identity,
                            new Draft(
                                    draft.entry(),
                                    Math.max(
                                            draft.timestampMillis(),
                                            HybridClock.after(sibling.writtenAtMillis()))));
            case SET, FLAG -> {}
        }
        return true;
    }

    /** Merges can exceed the limits, so only growth is rejected. */
    private Change.@Nullable WriteRejection checkLimits(
            Siblings existing, List<Sibling> retained, List<Value> added) {
        int count = retained.size() + added.size();
        if (count > MapUpdate.MAX_ENTRIES
                && count
                        > existing.values().stream()
                                .filter(sibling -> !sibling.isTombstone())
                                .count()) {
            return new Change.TooManySiblings(MapUpdate.MAX_ENTRIES);
        }
        long bytes = 0;
        for (Sibling sibling : retained) {
            bytes += sibling.value().sizeBytes();
        }
        for (Value value : added) {
            bytes += value.sizeBytes();
        }
        return bytes > update.maxBytes() && bytes > existing.sizeBytes()
                ? new Change.SiblingsTooLarge(update.maxBytes())
                : null;
    }

    @Override
    public long sizeBytes() {
        long bytes = readSiblings.heapBytes();
        for (MapEntry entry : update.added()) {
            bytes += entry.field().length() + entry.text().length();
        }
        return bytes;
    }

    @Override
    public boolean canUseReservedSpace() {
        return update.added().isEmpty();
    }
}
