package coterie.benchmarks.endtoend;

import java.time.Duration;
import java.util.EnumSet;
import java.util.List;
import picocli.CommandLine.Option;

/** The command-line options of {@link SickNodeExperiment}. */
final class SickNodeOptions {
    private static final int MAX_SECONDS = 600;
    private static final int MIN_RATE = 10;
    private static final int MAX_RATE = 2_000;

    @Option(
            names = "--events",
            split = ",",
            paramLabel = "EVENT",
            description = "For sick: ${COMPLETION-CANDIDATES}. Default: all.")
    private List<NodeEvent> events = List.of(NodeEvent.values());

    @Option(
            names = "--systems",
            split = ",",
            paramLabel = "SYSTEM",
            description = "For sick: ${COMPLETION-CANDIDATES}. Default: all.")
    private List<SickSystem> systems = List.of(SickSystem.values());

    @Option(
            names = "--event-seconds",
            paramLabel = "SECONDS",
            defaultValue = "20",
            description = "For sick: how long each fault lasts. Default: 20.")
    private int seconds;

    @Option(
            names = "--rate",
            paramLabel = "N",
            defaultValue = "480",
            description =
                    "For sick: requests per second; the Java client adds a tenth. Default: 480.")
    private int rate;

    SickNodeExperiment createExperiment(Testbed testbed) {
        if (seconds < 1 || seconds > MAX_SECONDS) {
            throw new IllegalArgumentException(
                    "--event-seconds must be from 1 to " + MAX_SECONDS + ", not " + seconds);
        }
        if (rate < MIN_RATE || rate > MAX_RATE) {
            throw new IllegalArgumentException(
                    "--rate must be from " + MIN_RATE + " to " + MAX_RATE + ", not " + rate);
        }
        return new SickNodeExperiment(
                testbed,
                EnumSet.copyOf(systems),
                EnumSet.copyOf(events),
                Duration.ofSeconds(seconds),
                rate);
    }
}
