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
    private final BlockingMapBucket strict;
    private final BlockingMapBucket session;
    private final String prefix;
    private final AtomicLong numbers = new AtomicLong();
    private final Map<String, Expected> expected = new ConcurrentSkipListMap<>();

    /** The elements whose updates were acknowledged. */
    private record Expected(Set<String> added, Set<String> removed) {}

    MapChecker(Coterie client, String bucket, String prefix) {
        this.maps = client.maps(bucket).blocking();
        this.strict =
                client.with("Coterie-Quorum", "strict")
                        .with("Coterie-R", "all")
                        .maps(bucket)
                        .blocking();
        this.session = client.with("Coterie-Consistency", "session").maps(bucket).blocking();
        this.prefix = prefix;
    }

    /**
     * Increments a counter and adds an element in one update. Every fourth element is removed
     * again.
     */
    void step() {
        long number = numbers.getAndIncrement();
        String key = prefix + number / UPDATES_PER_MAP;
        String element = Long.toString(number);
        Expected map =
                expected.computeIfAbsent(
                        key,
                        _ ->
                                new Expected(
                                        ConcurrentHashMap.newKeySet(),
                                        ConcurrentHashMap.newKeySet()));
        if (number % 4 == 0) {
            session.update(key, changes -> changes.add("removed", element));
            session.update(key, changes -> changes.remove("removed", element));
            map.removed().add(element);
        }
        maps.update(key, changes -> changes.increment("count", 1).add("added", element).once());
        map.added().add(element);
    }

    List<String> keys() {
        return List.copyOf(expected.keySet());
    }

    boolean hasWritten() {
        return expected.values().stream().anyMatch(map -> !map.added().isEmpty());
    }

    /**
     * What is wrong with a map, or null. Updates are atomic, so its counter equals the size of its
     * set.
     */
    @Nullable String violation(String key) {
        Expected map = Objects.requireNonNull(expected.get(key));
        MapValue found = strict.get(key);
        Set<String> lost = new TreeSet<>(map.added());
        lost.removeAll(found.set("added"));
        Set<String> back = new TreeSet<>(map.removed());
        back.retainAll(found.set("removed"));
        if (!lost.isEmpty() || !back.isEmpty()) {
            return key + " lacks " + lost + " and has the removed " + back;
        }
        return found.counter("count") == found.set("added").size()
                ? null
                : key
                        + " counts "
                        + found.counter("count")
                        + " for "
                        + found.set("added").size()
                        + " updates";
    }
}
