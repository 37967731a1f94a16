package coterie.simulator.cluster;

import coterie.cluster.bucket.BucketProperties.Conflict;
import coterie.simulator.cluster.PlainWrite.Kind;
import java.util.ArrayList;
import java.util.Collections;
import java.util.EnumSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import java.util.function.Predicate;
import java.util.stream.LongStream;
import java.util.stream.Stream;

/**
 * What one key may hold, given the outcomes of its writes. Each check takes the writes that the
 * observer must see, and returns a problem if it finds one.
 *
 * <p>A partial write is stored, but need not replace anything. One with an unknown outcome may take
 * effect at any later time.
 */
final class PlainKey {
    /** How far cluster time may be off. */
    private static final long EXPIRY_ERROR_MILLIS = 4_000;

    final List<PlainWrite> writes = new ArrayList<>();

    /** The conflict rules under which the key may have been written or read. */
    final Set<Conflict> rules = EnumSet.noneOf(Conflict.class);

    void add(PlainWrite write, boolean isClean, long nowMillis) {
        for (PlainWrite earlier : writes) {
            boolean succeeds =
                    write.is(Kind.TOUCH)
                            ? earlier.is(Kind.TOUCH)
                                    || isRequired(earlier, PlainWrite::isBinding, nowMillis)
                            : replaces(write, earlier);
            boolean readsFirst = !write.is(Kind.PUT) && !write.is(Kind.TOUCH);
            if (isClean
                    && succeeds
                    && (readsFirst ? earlier.mustBeFoundBy(write.request) : earlier.isBinding())) {
                earlier.successors.add(write);
            }
        }
        writes.add(write);
    }

    private boolean replaces(PlainWrite write, PlainWrite value) {
        return switch (write.intent.kind()) {
            case OVERWRITE, DELETE -> true;
            case PUT -> rules.contains(Conflict.LAST_WRITE_WINS);
            case REMOVE -> write.intent.name().equals(value.intent.name());
            case TOUCH, ADD -> false;
        };
    }

    /** The writes that may have taken effect after this one. */
    private Stream<PlainWrite> after(PlainWrite write) {
        return writes.stream()
                .filter(other ->
                        other != write
                                && (other.endNanos >= write.endNanos || !other.isAcknowledged()));
    }

    /** A value that last-write-wins only hid can return as a sibling. */
    private Optional<PlainWrite> replacement(PlainWrite value, Predicate<PlainWrite> seen) {
        return value.successors.stream()
                .filter(write -> !write.is(Kind.TOUCH))
                .filter(write -> !write.is(Kind.PUT) || !rules.contains(Conflict.SIBLINGS))
                .filter(seen)
                .findFirst();
    }

    private LongStream expiries(PlainWrite value, Predicate<PlainWrite> seen) {
        List<PlainWrite> touches =
                value.successors.stream()
                        .filter(write -> write.is(Kind.TOUCH))
                        .filter(seen)
                        .toList();
        return Stream.concat(Stream.of(value), after(value).filter(write -> write.is(Kind.TOUCH)))
                .filter(write -> Collections.disjoint(write.successors, touches))
                .mapToLong(write -> write.intent.expiry());
    }

    private static boolean mayHavePassed(long expiry, long nowMillis) {
        return expiry < nowMillis + EXPIRY_ERROR_MILLIS;
    }

    private boolean isSeenAndUnexpired(
            PlainWrite value, Predicate<PlainWrite> seen, long nowMillis) {
        return value.hasValue()
                && seen.test(value)
                && expiries(value, seen).noneMatch(expiry -> mayHavePassed(expiry, nowMillis));
    }

    private boolean isRequired(PlainWrite value, Predicate<PlainWrite> seen, long nowMillis) {
        return after(value).noneMatch(write -> replaces(write, value))
                && isSeenAndUnexpired(value, seen, nowMillis);
    }

    /** Checks the values that were found, which are given as their expiry times by name. */
    Optional<String> checkValues(
            Map<String, Long> found, Predicate<PlainWrite> seen, long nowMillis) {
        Map<String, Long> unexplained = new TreeMap<>(found);
        for (PlainWrite value : writes.stream().filter(PlainWrite::hasValue).toList()) {
            Long expiry = unexplained.remove(value.intent.name());
            if (expiry == null) {
                if (isRequired(value, seen, nowMillis)) {
                    return Optional.of("lacks " + value);
                }
            } else if (replacement(value, seen).isPresent()) {
                return replacement(value, seen)
                        .map(write -> "has " + value.intent.name() + " despite " + write);
            } else if (expiry < nowMillis - EXPIRY_ERROR_MILLIS
                    || expiries(value, seen).noneMatch(expiry::equals)) {
                return Optional.of("has " + value.intent.name() + " with the expiry " + expiry);
            }
        }
        if (!unexplained.isEmpty()) {
            return Optional.of("has " + unexplained.keySet() + ", which no write has stored");
        }
        return found.isEmpty() ? checkAbsent(seen, nowMillis) : Optional.empty();
    }

    Optional<String> checkAbsent(Predicate<PlainWrite> seen, long nowMillis) {
        return writes.reversed().stream()
                .filter(value ->
                        after(value)
                                .filter(write -> replaces(write, value))
                                .allMatch(write ->
                                        write.hasValue()
                                                && !mayHavePassed(
                                                        write.intent.expiry(), nowMillis)))
                .filter(value -> isSeenAndUnexpired(value, seen, nowMillis))
                .findFirst()
                .map(value -> "is absent despite " + value);
    }

    /** A map exists even after the removal of its last element. */
    Optional<String> checkPresent(Predicate<PlainWrite> seen) {
        return writes.reversed().stream()
                        .anyMatch(write ->
                                (write.hasValue() || write.is(Kind.REMOVE))
                                        && replacement(write, seen).isEmpty())
                ? Optional.empty()
                : Optional.of("exists, although all its values were deleted");
    }
}
