package coterie.verify;

import java.util.ArrayList;
import java.util.EnumMap;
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

    /** Of each promise so many breaches are told. */
    private static final int MAX_TOLD = 10;

    /** A consistency guarantee of the cluster. */
    public enum Guarantee {
        DURABLE("nothing acknowledged is lost"),
        FRESH("strict reads are never stale, and never go back"),
        LINEARIZABLE("strong keys are linearizable"),
        CONVERGENT("replicas converge"),
        COPIED("a copy built from the change feed equals the bucket"),
        MERGED("maps count each increment once, and keep adds and removals");

        private final String words;

        Guarantee(String words) {
            this.words = words;
        }
    }

    private final Set<Guarantee> promises;
    private final Map<Guarantee, Long> checks = new EnumMap<>(Guarantee.class);
    private final Map<Guarantee, List<String>> breaches = new EnumMap<>(Guarantee.class);
    private final Map<Guarantee, String> open = new EnumMap<>(Guarantee.class);
    private final SortedMap<String, Long> failures = new TreeMap<>();

    VerificationResults(Set<Guarantee> promises) {
        this.promises = promises;
    }

    /**
     * @param breach null where the promise was kept
     */
    synchronized void checked(Guarantee promise, @Nullable String breach) {
        checks.merge(promise, 1L, Long::sum);
        if (breach != null) {
            List<String> told = breaches.computeIfAbsent(promise, _ -> new ArrayList<>());
            if (told.size() < MAX_TOLD) {
                told.add(breach);
            }
        }
    }

    /** A check that was due could not be made. */
    synchronized void unchecked(Guarantee promise, String why) {
        open.putIfAbsent(promise, why);
    }

    /** A request has failed, which breaks no promise. */
    synchronized void failed(String code) {
        failures.merge(code, 1L, Long::sum);
    }

    /** How many checks were made so far. */
    public synchronized long checks() {
        return checks.values().stream().mapToLong(Long::longValue).sum();
    }

    /** Whether each promise was checked, and kept. */
    public synchronized boolean areGood() {
        return breaches.isEmpty() && open.isEmpty() && checks.keySet().containsAll(promises);
    }

    public synchronized List<String> lines() {
        List<String> lines = new ArrayList<>();
        for (Guarantee promise : promises) {
            long count = checks.getOrDefault(promise, 0L);
            String verdict =
                    breaches.containsKey(promise)
                            ? "BROKEN "
                            : count == 0 || open.containsKey(promise) ? "UNKNOWN" : "ok     ";
            lines.add(verdict + " " + promise.words + " (" + count + " checks)");
            Stream.concat(
                            breaches.getOrDefault(promise, List.of()).stream(),
                            Stream.ofNullable(open.get(promise)))
                    .forEach(why -> lines.add("          " + why));
        }
        lines.add("failed requests: " + (failures.isEmpty() ? "none" : failures));
        return lines;
    }
}
