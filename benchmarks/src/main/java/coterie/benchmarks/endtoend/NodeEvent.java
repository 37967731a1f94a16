package coterie.benchmarks.endtoend;

import java.util.Locale;

/** The events of {@link SickNodeExperiment}, in the order in which they happen. */
enum NodeEvent {
    CALM,
    SLOW_DISK,
    HUNG_DISK,
    FROZEN,
    RESTART,
    CRASH,
    FAILING_DISK;

    /** The name on the command line and in reports. */
    @Override
    public String toString() {
        return name().toLowerCase(Locale.ROOT).replace('_', '-');
    }
}
