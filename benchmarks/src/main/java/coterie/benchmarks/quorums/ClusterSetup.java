package coterie.benchmarks.quorums;

import java.util.Locale;

/**
 * The configuration of a measured cluster.
 *
 * @param nodes the number of nodes
 * @param linkLatency the latency between them
 * @param lastNodeCondition the fault of the last node
 * @param synced whether a write is acknowledged only after it is synced to disk
 */
record ClusterSetup(
        int nodes, LatencyProfile linkLatency, NodeCondition lastNodeCondition, boolean synced) {

    ClusterSetup {
        if (nodes < 1 || nodes > 9) {
            throw new IllegalArgumentException(
                    "the number of nodes must be from 1 to 9, not " + nodes);
        }
    }

    String durability() {
        return synced ? "sync" : "async";
    }

    @Override
    public String toString() {
        return String.format(
                Locale.ROOT,
                "%d nodes, links %s, %s, %s",
                nodes,
                linkLatency.label(),
                lastNodeCondition.name().toLowerCase(Locale.ROOT),
                durability());
    }
}
