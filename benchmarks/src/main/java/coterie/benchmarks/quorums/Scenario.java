package coterie.benchmarks.quorums;

import java.util.Locale;
import java.util.stream.Stream;

/** The network conditions under which quorum settings are compared. */
public enum Scenario {
    LOOPBACK("Loopback"),
    LINK_DELAYS("Link delays"),
    SLOW_REPLICA("Link delays and one slow replica");

    private final String title;

    Scenario(String title) {
        this.title = title;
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
}
