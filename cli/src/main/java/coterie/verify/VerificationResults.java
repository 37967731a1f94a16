package coterie.verify;

import java.util.ArrayList;
import java.util.EnumMap;
import java.util.EnumSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * The results of a verification run: how often each guarantee was checked, and its violations.
 * Thread-safe.
 */
public final class VerificationResults {

    /** The limit applies to each guarantee separately. */
    private static final int MAX_REPORTED_VIOLATIONS = 10;

    /** A consistency guarantee of the cluster. */
    public enum Guarantee {
        DURABLE("nothing acknowledged is lost"),
        SLOPPY_DURABLE("writes with a sloppy quorum reach the primaries"),
        NO_STALE_READS("strict reads are never stale, and never go back"),
        LINEARIZABLE("strong keys are linearizable"),
        CONVERGENT("replicas converge"),
        FEED_COMPLETE("a copy built from the change feed equals the bucket"),
        MAP_UPDATES_MERGED("maps count each increment once, and keep adds and removals"),
        PLAIN_REQUESTS("plain writes, deletes, touches and listings do what they say");

        private final String description;

        Guarantee(String description) {
            this.description = description;
        }
    }

    private final Set<Guarantee> guarantees;
    private final Map<Guarantee, Long> checkCounts = new EnumMap<>(Guarantee.class);
    private final Map<Guarantee, List<String>> violations = new EnumMap<>(Guarantee.class);
    private final Map<Guarantee, String> skipReasons = new EnumMap<>(Guarantee.class);
    private final SortedMap<String, Long> failuresByCode = new TreeMap<>();

    VerificationResults(Set<Guarantee> guarantees) {
        this.guarantees = EnumSet.copyOf(guarantees);
    }

    synchronized void addGuarantee(Guarantee guarantee) {
        guarantees.add(guarantee);
    }

    /**
     * @param violation null if the guarantee held
     */
    synchronized void recordCheck(Guarantee guarantee, @Nullable String violation) {
        checkCounts.merge(guarantee, 1L, Long::sum);
        if (violation != null) {
            List<String> reported = violations.computeIfAbsent(guarantee, _ -> new ArrayList<>());
            if (reported.size() < MAX_REPORTED_VIOLATIONS) {
                reported.add(violation);
            }
        }
    }

    /** Records that a required check could not be made. */
    synchronized void recordSkippedCheck(Guarantee guarantee, String reason) {
        skipReasons.putIfAbsent(guarantee, reason);
    }

    /** Counts a failed request. A failure violates no guarantee. */
    synchronized void recordFailedRequest(String code) {
        failuresByCode.merge(code, 1L, Long::sum);
    }

    public synchronized long checkCount() {
        return checkCounts.values().stream().mapToLong(Long::longValue).sum();
    }

    /** Whether every guarantee was checked and none was violated. */
    public synchronized boolean hasPassed() {
        return violations.isEmpty()
                && skipReasons.isEmpty()
                && checkCounts.keySet().containsAll(guarantees);
    }

    public synchronized List<String> reportLines() {
        List<String> lines = new ArrayList<>();
        for (Guarantee guarantee : guarantees) {
            long count = checkCounts.getOrDefault(guarantee, 0L);
            String verdict =
                    violations.containsKey(guarantee)
                            ? "BROKEN "
                            : count == 0 || skipReasons.containsKey(guarantee)
                                    ? "UNKNOWN"
                                    : "ok     ";
            lines.add(verdict + " " + guarantee.description + " (" + count + " checks)");
            Stream.concat(
                            violations.getOrDefault(guarantee, List.of()).stream(),
                            Stream.ofNullable(skipReasons.get(guarantee)))
                    .forEach(reason -> lines.add("          " + reason));
        }
        lines.add("failed requests: " + (failuresByCode.isEmpty() ? "none" : failuresByCode));
        return lines;
    }
}
