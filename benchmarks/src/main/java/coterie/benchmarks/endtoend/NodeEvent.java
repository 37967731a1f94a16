package coterie.benchmarks.endtoend;

import java.util.Locale;

/** The events of {@link SickNodeExperiment}, in the order in which they happen. */
enum NodeEvent {
    CALM,
    SLOW_DISK,
    HUNG_DISK,
    STUTTER,
    FROZEN,
    BACKUP,
    RESTART,
    CRASH,
    FAILING_DISK,
    JOIN,
    LEAVE;

    boolean appliesToEtcd() {
        return this != BACKUP && this != JOIN && this != LEAVE;
    }

    /** Whether the event leaves nothing behind that would change a second one. */
    boolean isRepeatable() {
        return this != BACKUP && this != JOIN && this != LEAVE;
    }

    /** The name on the command line and in reports. */
    @Override
    public String toString() {
        return name().toLowerCase(Locale.ROOT).replace('_', '-');
    }
}
