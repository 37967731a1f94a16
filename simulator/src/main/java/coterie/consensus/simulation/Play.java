package coterie.consensus.simulation;

import java.math.BigDecimal;
import java.util.List;
import java.util.Locale;
import org.jspecify.annotations.Nullable;

/**
 * What happened in one scenario, step by step.
 *
 * @param title what it shows, in lines
 * @param lanes who takes part
 * @param ending how they stand in the end
 */
public record Play(String title, List<String> lanes, List<Step> steps, List<Step> ending) {
    /**
     * A message, or what one of them does.
     *
     * @param millis since the beginning, as it is shown; empty where the scenario knows no time
     * @param from empty where it is about all
     * @param to null unless it is a message
     */
    public record Step(String millis, String from, @Nullable String to, boolean lost, String text) {
        public static Step untimed(String who, String text) {
            return new Step("", who, null, false, text);
        }

        static Step at(long nanos, String from, @Nullable String to, boolean lost, String text) {
            return new Step(
                    BigDecimal.valueOf(nanos / 1_000, 3).toPlainString(), from, to, lost, text);
        }

        private String line() {
            return String.format(
                    Locale.ROOT,
                    "%9s  %-9s %s\n",
                    millis,
                    to == null ? from : from + (lost ? " ⇥ " : " → ") + to,
                    text);
        }
    }

    /** A line for each step. */
    public String transcript() {
        StringBuilder text = new StringBuilder();
        title.lines().forEach(line -> text.append("# ").append(line).append('\n'));
        steps.forEach(step -> text.append(step.line()));
        text.append("# In the end:\n");
        ending.forEach(step -> text.append(step.line()));
        return text.toString();
    }
}
