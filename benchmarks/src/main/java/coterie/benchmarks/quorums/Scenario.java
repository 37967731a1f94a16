package coterie.benchmarks.quorums;

import java.util.Locale;
import java.util.stream.Stream;

/** The network conditions under which quorum settings are compared. */
public enum Scenario {
    LOOPBACK("Loopback", LatencyProfile.NONE, NodeCondition.QUIET),
    LINK_DELAYS("Link delays", LatencyProfile.LNKD_SSD, NodeCondition.QUIET),
    SLOW_REPLICA("Link delays and one slow replica", LatencyProfile.LNKD_SSD, NodeCondition.SLOW);

    private final String title;
    private final LatencyProfile links;
    private final NodeCondition lastNodeCondition;

    Scenario(String title, LatencyProfile links, NodeCondition lastNodeCondition) {
        this.title = title;
        this.links = links;
        this.lastNodeCondition = lastNodeCondition;
    }

    String title() {
        return title;
    }

    String label() {
        return name().toLowerCase(Locale.ROOT).replace('_', '-');
    }

    static Scenario fromLabel(String label) {
        for (Scenario scenario : values()) {
            if (scenario.label().equals(label)) {
                return scenario;
            }
        }
        throw new IllegalArgumentException(
                "'"
                        + label
                        + "' is not one of "
                        + Stream.of(values()).map(Scenario::label).toList());
    }

    void applyTo(InProcessCluster cluster) {
        cluster.setNetwork(links, lastNodeCondition);
    }
}
