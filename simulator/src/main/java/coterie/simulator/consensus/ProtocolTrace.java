package coterie.simulator.consensus;

import java.math.BigDecimal;
import java.util.List;
import java.util.Locale;
import org.jspecify.annotations.Nullable;

/**
 * The recorded steps of one protocol scenario. The component names are fields of the JSON output.
 *
 * @param title what the scenario demonstrates, in one or more lines
 * @param lanes the participants
 * @param ending the participants' final states
 */
public record ProtocolTrace(String title, List<String> lanes, List<Step> steps, List<Step> ending) {
    /**
     * A message, or a participant's local action.
     *
     * @param millis the formatted time since the start; empty if the scenario is untimed
     * @param from empty if the step concerns all participants
     * @param to null unless it is a message
     */
    public record Step(String millis, String from, @Nullable String to, boolean lost, String text) {
        public static Step untimed(String participant, String text) {
            return new Step("", participant, null, false, text);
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

    /** Formats the trace as text, with one line per step. */
    public String transcript() {
        StringBuilder text = new StringBuilder();
        title.lines().forEach(line -> text.append("# ").append(line).append('\n'));
        steps.forEach(step -> text.append(step.line()));
        text.append("# In the end:\n");
        ending.forEach(step -> text.append(step.line()));
        return text.toString();
    }
}
