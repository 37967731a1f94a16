package coterie.server.timeline;

import java.util.LinkedHashMap;
import java.util.Map;
import java.util.concurrent.TimeUnit;
import java.util.function.Consumer;
import java.util.function.LongSupplier;

/**
 * Writes a line when the state of a subject, such as a member, changes. Each subject has its own
 * rate limit, so one that flaps hides no other, and its latest state is always written in the end.
 */
final class StateLog {

    /** The lines that a subject may write at once. It earns another in each interval. */
    static final int BURST_LINES = 10;

    static final long LINE_INTERVAL_NANOS = TimeUnit.SECONDS.toNanos(10);

    /** The minimum interval between lines that differ only in their detail. */
    static final long DETAIL_INTERVAL_NANOS = TimeUnit.MINUTES.toNanos(1);

    private final LongSupplier clock;
    private final Consumer<String> output;
    private final Map<String, Subject> subjects = new LinkedHashMap<>();

    StateLog(LongSupplier clock, Consumer<String> output) {
        this.clock = clock;
        this.output = output;
    }

    /** Records a state that is worth a line only if the subject was in another state before. */
    void setNormal(String subject, String state) {
        subjects.computeIfAbsent(subject, _ -> new Subject(state)).set(state, "");
    }

    void set(String subject, String state) {
        set(subject, state, "");
    }

    /** Records a state with a detail that changes often, such as a count. */
    void set(String subject, String state, String detail) {
        subjects.computeIfAbsent(subject, _ -> new Subject("")).set(state, detail);
    }

    /** Writes the delayed lines that the limits now allow. */
    void writeDue() {
        subjects.values().forEach(Subject::writeIfDue);
    }

    /** Writes all delayed changes of state, regardless of the limits. */
    void flush() {
        subjects.values().stream().filter(subject -> subject.changes > 0).forEach(Subject::write);
    }

    private final class Subject {

        private String state;
        private String detail = "";
        private String writtenDetail = "";
        private int changes;
        private long changedNanos;
        private long writtenNanos;
        private long fullBurstNanos = clock.getAsLong();

        Subject(String state) {
            this.state = state;
        }

        void set(String newState, String newDetail) {
            detail = newDetail;
            if (!newState.equals(state)) {
                state = newState;
                changes++;
                changedNanos = clock.getAsLong();
                writeIfDue();
            }
        }

        void writeIfDue() {
            long now = clock.getAsLong();
            boolean isDetailDue =
                    !detail.equals(writtenDetail) && now - writtenNanos >= DETAIL_INTERVAL_NANOS;
            if ((changes > 0 || isDetailDue)
                    && fullBurstNanos - now <= (BURST_LINES - 1) * LINE_INTERVAL_NANOS) {
                write();
            }
        }

        void write() {
            long now = clock.getAsLong();
            long delaySeconds =
                    changes == 0 ? 0 : TimeUnit.NANOSECONDS.toSeconds(now - changedNanos);
            output.accept(
                    state
                            + (detail.isEmpty() ? "" : ": " + detail)
                            + (delaySeconds > 0 ? " (" + delaySeconds + " s ago)" : "")
                            + (changes > 1 ? " (changes not logged: " + (changes - 1) + ")" : ""));
            changes = 0;
            writtenDetail = detail;
            writtenNanos = now;
            fullBurstNanos = now + Math.max(0, fullBurstNanos - now) + LINE_INTERVAL_NANOS;
        }
    }
}
