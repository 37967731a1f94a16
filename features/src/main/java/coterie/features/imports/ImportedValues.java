package coterie.features.imports;

import coterie.cluster.api.KeyWrite;
import coterie.storage.map.MapView;
import coterie.storage.update.Change;
import coterie.storage.update.SiblingLimits;
import coterie.storage.version.Actor;
import coterie.storage.version.CausalContext;
import coterie.storage.version.Content;
import coterie.storage.version.Dot;
import coterie.storage.version.MapExpiry;
import coterie.storage.version.Sibling;
import coterie.storage.version.Siblings;
import coterie.storage.version.Value;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.function.Function;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/** The values that an import gives a key: plain values, tombstones and the entries of one map. */
record ImportedValues(KeyWrite.Restore restore) {

    /** Gives the values dots, without which they cannot be read as a map. */
    private static final Actor NO_WRITER = new Actor(1, 1);

    enum Match {
        SAME,
        /** The key has these values and no others, but some too often. */
        DUPLICATED,
        OTHER
    }

    boolean hasValue() {
        return restore.values().stream().anyMatch(Content.class::isInstance);
    }

    /** Returns null unless there is exactly one plain value or tombstone. */
    @Nullable Value singleValue() {
        Value first = restore.values().getFirst();
        return restore.values().size() == 1 && !first.isMapEntry() ? first : null;
    }

    /** Returns the limit that the plain values exceed, or null. */
    Change.@Nullable WriteRejection excessOver(SiblingLimits limits) {
        List<Value> plain = plainValues(restore.values()).toList();
        if (plain.size() > limits.maxCount()) {
            return new Change.TooManySiblings(limits.maxCount());
        }
        return plain.stream().mapToLong(Value::sizeBytes).sum() > limits.maxBytes()
                ? new Change.SiblingsTooLarge(limits.maxBytes())
                : null;
    }

    /** Compares as a client sees the key: a map by its content, and not by its entries. */
    Match compareWith(Siblings read) {
        Siblings found = read.withoutExpiredEntries(Value.NO_TIME);
        if (found.isAbsent()) {
            return hasValue() ? Match.OTHER : Match.SAME;
        }
        Value single = singleValue();
        if (single != null && found.values().size() == 1 && !single.outlivesMap()) {
            return single.equals(found.values().getFirst().value()) ? Match.SAME : Match.OTHER;
        }
        boolean hasMap = restore.values().stream().anyMatch(Value::isMapEntry);
        boolean isSameMap = hasMap == found.hasMapEntries() && (!hasMap || hasSameMap(found));
        if (!isSameMap && !(hasMap && hasSameMap(withoutRepeatedTotals(found)))) {
            return Match.OTHER;
        }
        Map<Value, Long> wanted = count(restore.values(), hasMap);
        Map<Value, Long> stored =
                count(found.values().stream().map(Sibling::value).toList(), hasMap);
        if (isSameMap && wanted.equals(stored)) {
            return Match.SAME;
        }
        return wanted.keySet().equals(stored.keySet())
                        && wanted.keySet().stream()
                                .allMatch(value ->
                                        wanted.getOrDefault(value, 0L)
                                                <= stored.getOrDefault(value, 0L))
                ? Match.DUPLICATED
                : Match.OTHER;
    }

    /** A total beyond 64 bits has no request id, so each concurrent import adds it. */
    private Siblings withoutRepeatedTotals(Siblings found) {
        Set<Value> wanted = new HashSet<>(restore.values());
        Set<Value> seen = new HashSet<>();
        Set<Dot> repeated = new HashSet<>();
        for (Sibling sibling : found.values()) {
            Value value = sibling.value();
            if (value.isCounterTotal() && wanted.contains(value) && !seen.add(value)) {
                repeated.add(sibling.dot());
            }
        }
        return found.without(sibling -> repeated.contains(sibling.dot()));
    }

    private boolean hasSameMap(Siblings found) {
        List<Sibling> siblings = new ArrayList<>();
        for (Value value : restore.values()) {
            siblings.add(new Sibling(new Dot(NO_WRITER, siblings.size() + 1L), 0, value));
        }
        CausalContext context = CausalContext.EMPTY.withAllUpTo(siblings.getLast().dot());
        return MapExpiry.of(found.values()).expiresAtMillis() == restore.mapExpiresAtMillis()
                && MapView.of(found).equals(MapView.of(Siblings.of(context, siblings)));
    }

    /** Clients see no tombstones beside a map. */
    private static Map<Value, Long> count(List<Value> values, boolean hasMap) {
        return plainValues(values)
                .filter(value -> !hasMap || value instanceof Content)
                .collect(Collectors.groupingBy(Function.identity(), Collectors.counting()));
    }

    private static Stream<Value> plainValues(List<Value> values) {
        return values.stream().filter(value -> !value.isMapEntry() && !value.outlivesMap());
    }
}
