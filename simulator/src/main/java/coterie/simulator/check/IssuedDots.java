package coterie.simulator.check;

import coterie.ring.Key;
import coterie.ring.NodeId;
import coterie.storage.version.Dot;
import java.util.Comparator;
import java.util.Map;
import java.util.TreeMap;

/**
 * Records the counters that all shards of all nodes have issued, across all keys, and checks that
 * none is issued twice.
 */
public final class IssuedDots {

    private final Violations violations;
    private final Map<CounterId, String> uses = new TreeMap<>();

    private record CounterId(long incarnation, long counter) implements Comparable<CounterId> {

        private static final Comparator<CounterId> ORDER =
                Comparator.comparingLong(CounterId::incarnation)
                        .thenComparingLong(CounterId::counter);

        @Override
        public int compareTo(CounterId other) {
            return ORDER.compare(this, other);
        }
    }

    public IssuedDots(Violations violations) {
        this.violations = violations;
    }

    void add(Dot dot, NodeId node, Key key) {
        String use = dot + " of " + key + " by " + node;
        String previousUse = uses.put(new CounterId(dot.actor().incarnation(), dot.counter()), use);
        violations.require(
                previousUse == null,
                Rule.DOTS_ARE_UNIQUE,
                "counter issued twice: " + previousUse + ", and " + use);
    }
}
