package coterie.benchmarks.quorums;

import java.util.List;

/**
 * A combination of N, R and W whose cost is measured.
 *
 * @param n the number of replicas of a key
 * @param r the responses that a read waits for
 * @param w the responses that a write waits for
 */
record QuorumSetting(int n, int r, int w) {

    /** Those of the price list. */
    static final List<QuorumSetting> LISTED =
            List.of(
                    new QuorumSetting(1, 1, 1),
                    new QuorumSetting(3, 1, 1),
                    new QuorumSetting(3, 2, 1),
                    new QuorumSetting(3, 1, 2),
                    new QuorumSetting(3, 2, 2),
                    new QuorumSetting(3, 3, 1),
                    new QuorumSetting(3, 1, 3),
                    new QuorumSetting(3, 3, 3),
                    new QuorumSetting(5, 3, 3));

    QuorumSize read() {
        return new QuorumSize(n, r);
    }

    QuorumSize write() {
        return new QuorumSize(n, w);
    }

    /** Whether every read meets a replica that has acknowledged the last write: W+R&gt;N. */
    boolean overlaps() {
        return w + r > n;
    }

    /**
     * Whether it is measured with so many nodes: 3 where they suffice, else as many as it needs.
     */
    boolean belongsTo(int nodes) {
        return Math.max(3, n) == nodes;
    }

    @Override
    public String toString() {
        return n + "," + r + "," + w;
    }
}
