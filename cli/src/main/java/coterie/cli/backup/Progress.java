package coterie.cli.backup;

import coterie.cli.output.PlanText;
import java.time.Duration;
import java.util.function.Consumer;
import java.util.function.LongSupplier;

/** Reports how far one phase of a command is, and how long it will still take. Thread-safe. */
final class Progress {

    private static final long INTERVAL_NANOS = Duration.ofSeconds(2).toNanos();

    private final String phase;
    private final long total;
    private final LongSupplier nanos;
    private final Consumer<String> output;
    private final long startNanos;
    private long reportedAtNanos;
    private long done;

    /** Reports to standard error. */
    Progress(String phase, long total) {
        this(phase, total, System::nanoTime, System.err::println);
    }

    /**
     * @param total the expected amount of work in any unit, which may be an estimate
     */
    Progress(String phase, long total, LongSupplier nanos, Consumer<String> output) {
        this.phase = phase;
        this.total = total;
        this.nanos = nanos;
        this.output = output;
        this.startNanos = nanos.getAsLong();
        this.reportedAtNanos = startNanos;
        output.accept(phase);
    }

    synchronized void add(long amount) {
        done += amount;
        long now = nanos.getAsLong();
        if (now - reportedAtNanos < INTERVAL_NANOS || done == 0) {
            return;
        }
        reportedAtNanos = now;
        // An estimated total may be too low.
        double fraction = Math.min(0.99, (double) done / total);
        long secondsLeft = (long) Math.ceil((now - startNanos) * (1 - fraction) / fraction / 1e9);
        output.accept(
                "%s: %s %%, about %s left"
                        .formatted(
                                phase,
                                (int) (100 * fraction),
                                PlanText.formatSeconds(secondsLeft)));
    }
}
