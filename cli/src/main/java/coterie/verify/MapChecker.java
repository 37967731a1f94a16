package coterie.verify;

import coterie.client.BlockingMapBucket;
import coterie.client.Coterie;
import coterie.client.MapValue;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.TreeSet;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ConcurrentSkipListMap;
import java.util.concurrent.atomic.AtomicLong;
import org.jspecify.annotations.Nullable;

/**
 * Updates a few shared maps, and checks their counters and sets against the responses. Thread-safe.
 */
final class MapChecker {

    /** Keeps each map far below its limit of entries. */
    private static final int UPDATES_PER_MAP = 64;

    private final BlockingMapBucket maps;
    private final BlockingMapBucket strictMaps;
    private final BlockingMapBucket sessionMaps;
    private final String prefix;
    private final AtomicLong nextNumber = new AtomicLong();
    private final Map<String, ExpectedElements> expectedByKey = new ConcurrentSkipListMap<>();

    /** The elements whose updates were acknowledged. */
    private record ExpectedElements(Set<String> added, Set<String> removed) {}

    MapChecker(Coterie client, String bucket, String prefix) {
        this.maps = client.maps(bucket).blocking();
        this.strictMaps =
                client.with("Coterie-Quorum", "strict")
                        .with("Coterie-R", "all")
                        .maps(bucket)
                        .blocking();
        this.sessionMaps = client.with("Coterie-Consistency", "session").maps(bucket).blocking();
        this.prefix = prefix;
    }

    /**
     * Increments a counter and adds an element in one update. Every fourth element is removed
     * again.
     */
    void step() {
        long number = nextNumber.getAndIncrement();
        String key = prefix + number / UPDATES_PER_MAP;
        String element = Long.toString(number);
        ExpectedElements expectedElements =
                expectedByKey.computeIfAbsent(
                        key,
                        _ ->
                                new ExpectedElements(
                                        ConcurrentHashMap.newKeySet(),
                                        ConcurrentHashMap.newKeySet()));
        if (number % 4 == 0) {
            sessionMaps.update(key, changes -> changes.add("removed", element));
            sessionMaps.update(key, changes -> changes.remove("removed", element));
            expectedElements.removed().add(element);
        }
        maps.update(key, changes -> changes.increment("count", 1).add("added", element).once());
        expectedElements.added().add(element);
    }

    List<String> keys() {
        return List.copyOf(expectedByKey.keySet());
    }

    boolean hasWritten() {
        return expectedByKey.values().stream()
                .anyMatch(expectedElements -> !expectedElements.added().isEmpty());
    }

    /**
     * Describes the violation in a map, or returns null. Updates are atomic, so its counter must
     * equal the size of its set.
     */
    @Nullable String findViolation(String key) {
        ExpectedElements expectedElements = Objects.requireNonNull(expectedByKey.get(key));
        MapValue actual = strictMaps.get(key);
        Set<String> lost = new TreeSet<>(expectedElements.added());
        lost.removeAll(actual.set("added"));
        Set<String> resurrected = new TreeSet<>(expectedElements.removed());
        resurrected.retainAll(actual.set("removed"));
        if (!lost.isEmpty() || !resurrected.isEmpty()) {
            return key + " lacks " + lost + " and has the removed " + resurrected;
        }
        return actual.counter("count") == actual.set("added").size()
                ? null
                : key
                        + " counts "
                        + actual.counter("count")
                        + " for "
                        + actual.set("added").size()
                        + " updates";
    }
}
