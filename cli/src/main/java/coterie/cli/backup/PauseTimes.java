package coterie.cli.backup;

import java.time.Duration;
import java.util.Collections;
import java.util.Map;
import java.util.Set;
import java.util.SortedMap;
import java.util.TreeMap;

/**
 * Finds the members that have made a pause fail. The rejections of {@code resume} do not show them,
 * because the punctual members are the first to reach their limit.
 */
final class PauseTimes {

    /** A node's limit on its pause. */
    private static final Duration LIMIT = Duration.ofMillis(400);

    /** A smaller difference means that all members, or the command itself, were slow. */
    private static final Duration MIN_LAG = LIMIT.dividedBy(4);

    private final Map<String, Duration> pauses = new TreeMap<>();
    private final Map<String, Duration> totals = new TreeMap<>();

    synchronized void addPause(String member, Duration time) {
        pauses.put(member, time);
        totals.merge(member, time, Duration::plus);
    }

    synchronized void addResume(String member, Duration time) {
        totals.merge(member, time, Duration::plus);
    }

    /**
     * The members whose pause could not overlap the first member's, each with the cause.
     *
     * @param failed the members that have not paused, whose times mean nothing
     */
    synchronized SortedMap<String, String> beyondLimitWithout(Set<String> failed) {
        Map<String, Duration> paused = new TreeMap<>(pauses);
        paused.keySet().removeAll(failed);
        SortedMap<String, String> late = new TreeMap<>();
        paused.forEach((member, time) -> {
            Duration lag = time.minus(Collections.min(paused.values()));
            if (lag.compareTo(LIMIT) >= 0) {
                late.put(member, describe("paused", lag));
            }
        });
        return late;
    }

    /** The members beyond the limit, or else the slowest one if it stands out. */
    synchronized SortedMap<String, String> late() {
        SortedMap<String, String> late = beyondLimitWithout(Set.of());
        if (late.isEmpty()) {
            Map.Entry<String, Duration> slowest =
                    Collections.max(totals.entrySet(), Map.Entry.comparingByValue());
            Duration lag = slowest.getValue().minus(Collections.min(totals.values()));
            if (lag.compareTo(MIN_LAG) >= 0) {
                late.put(slowest.getKey(), describe("paused and resumed", lag));
            }
        }
        return late;
    }

    private static String describe(String steps, Duration lag) {
        return "it %s %s ms later than the fastest member, and a pause ends after %s ms"
                .formatted(steps, lag.toMillis(), LIMIT.toMillis());
    }
}
