package coterie.cluster.status;

import coterie.ring.Key;
import java.util.ArrayList;
import java.util.Collection;
import java.util.List;
import java.util.function.Predicate;
import java.util.stream.Stream;

/**
 * What a node has lost to corruption, and cannot restore from other replicas.
 *
 * @param keyCount a lower bound of the lost keys, ordinary and strong
 * @param keys some of the ordinary ones, as bucket/key with percent-encoding
 * @param strongKeys some of the strong ones
 * @param partitions the lost ranges, which lack records whose keys are unknown
 * @param unconfirmedKeys some ordinary keys that this node has lost, while another replica that has
 *     not responded may still have them
 */
public record Losses(
        long keyCount,
        List<String> keys,
        List<String> strongKeys,
        List<Integer> partitions,
        List<String> unconfirmedKeys) {
    public static final int MAX_NAMES = 20;
    public static final Losses NONE = new Losses(0, List.of(), List.of(), List.of());

    public Losses(
            long keyCount, List<String> keys, List<String> strongKeys, List<Integer> partitions) {
        this(keyCount, keys, strongKeys, partitions, List.of());
    }

    public static List<String> names(Collection<Key> keys) {
        return keys.stream().limit(MAX_NAMES).map(Key::toString).toList();
    }

    /** The number of lost keys and ranges. */
    public long count() {
        return keyCount + partitions.size();
    }

    public Losses plus(Losses other) {
        return new Losses(
                keyCount + other.keyCount,
                union(keys, other.keys).limit(MAX_NAMES).toList(),
                union(strongKeys, other.strongKeys).limit(MAX_NAMES).toList(),
                union(partitions, other.partitions).toList(),
                union(unconfirmedKeys, other.unconfirmedKeys).limit(MAX_NAMES).toList());
    }

    private static <T extends Comparable<T>> Stream<T> union(List<T> first, List<T> second) {
        return Stream.concat(first.stream(), second.stream()).sorted();
    }

    /** Counts the keys of other buckets without naming them. */
    public Losses namingOnly(Predicate<String> buckets) {
        Predicate<String> isVisible = key -> buckets.test(key.substring(0, key.indexOf('/')));
        return new Losses(
                keyCount,
                keys.stream().filter(isVisible).toList(),
                strongKeys.stream().filter(isVisible).toList(),
                partitions,
                unconfirmedKeys.stream().filter(isVisible).toList());
    }

    /** Completes the sentence "n1 has lost …". */
    public String describe() {
        List<String> parts = new ArrayList<>(keys);
        strongKeys.forEach(key -> parts.add(key + " (strong)"));
        long unnamed = keyCount - parts.size();
        if (unnamed > 0) {
            parts.add("at least " + unnamed + (unnamed == 1 ? " unlisted key" : " unlisted keys"));
        }
        if (!unconfirmedKeys.isEmpty()) {
            parts.add(
                    (unnamed > 0 ? "possibly including " : "and possibly ")
                            + String.join(", ", unconfirmedKeys)
                            + " (unconfirmed until all replicas respond)");
        }
        if (!partitions.isEmpty()) {
            int more = partitions.size() - MAX_NAMES;
            parts.add(
                    "unknown keys of the partitions "
                            + partitions.stream().limit(MAX_NAMES).toList()
                            + (more > 0 ? " and " + more + " more" : ""));
        }
        return String.join(", ", parts);
    }
}
