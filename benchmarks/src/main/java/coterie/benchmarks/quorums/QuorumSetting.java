package coterie.benchmarks.quorums;

import java.util.List;
import java.util.stream.Stream;

/**
 * A combination of N, R and W whose cost is measured.
 *
 * @param n the number of replicas of a key
 * @param r the responses that a read waits for
 * @param w the responses that a write waits for
 */
record QuorumSetting(int n, int r, int w) {

    /** The settings that {@code bench quorums} compares by default. */
    static final List<QuorumSetting> COMPARISON_SETTINGS =
            Stream.of(
                            "3/1/1", "3/1/2", "3/2/1", "3/2/2", "3/1/3", "3/3/1", "3/2/3", "3/3/2",
                            "3/3/3", "5/1/1", "5/3/3", "5/2/4", "5/1/5")
                    .map(QuorumSetting::parse)
                    .toList();

    /** Parses a {@link #label}. */
    static QuorumSetting parse(String text) {
        if (!text.matches("3/[1-3]/[1-3]|5/[1-5]/[1-5]")) {
            throw new IllegalArgumentException(
                    "'" + text + "' is not N/R/W with N = 3 or 5, and R and W from 1 to N");
        }
        return new QuorumSetting(text.charAt(0) - '0', text.charAt(2) - '0', text.charAt(4) - '0');
    }

    /** Returns N/R/W, with slashes because JMH and CSV treat commas as separators. */
    String label() {
        return n + "/" + r + "/" + w;
    }

    QuorumSize readQuorum() {
        return new QuorumSize(n, r);
    }

    QuorumSize writeQuorum() {
        return new QuorumSize(n, w);
    }

    /** Whether every read quorum intersects every write quorum: W+R&gt;N. */
    boolean quorumsOverlap() {
        return w + r > n;
    }

    @Override
    public String toString() {
        return n + "," + r + "," + w;
    }
}
