package coterie.benchmarks.endtoend;

import coterie.benchmarks.peers.Etcd;
import java.time.Duration;
import java.util.EnumSet;
import java.util.List;
import java.util.Set;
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
        Set<SickSystem> selected = EnumSet.copyOf(systems);
        selected.removeIf(
                system -> system.isEtcd() && events.stream().noneMatch(NodeEvent::appliesToEtcd));
        if (selected.isEmpty()) {
            throw new IllegalArgumentException(
                    "the events " + events + " are measured only for Coterie");
        }
        String install = new Etcd().installCommandIfMissing();
        if (install != null && selected.stream().anyMatch(SickSystem::isEtcd)) {
            throw new IllegalArgumentException(
                    "etcd is not installed: run '"
                            + install
                            + "', or add --systems coterie,java-client");
        }
        return new SickNodeExperiment(
                testbed, selected, EnumSet.copyOf(events), Duration.ofSeconds(seconds), rate);
    }
}
