package coterie.simulator.check;

import java.util.Locale;

/**
 * A violation of a {@link Rule} in a run.
 *
 * @param rule the violated rule
 * @param atNanos the time since the run began
 * @param description what went wrong, with the offending values
 */
public record Violation(Rule rule, long atNanos, String description) {

    @Override
    public String toString() {
        return String.format(Locale.ROOT, "%s at %.6f s: %s", rule, atNanos / 1e9, description);
    }
}
