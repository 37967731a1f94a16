package coterie.cli.backup;

import coterie.cli.output.PlanText;
import java.time.Duration;
import java.util.function.Consumer;
import java.util.function.LongSupplier;

/** Reports how far one phase of a command is, and how long it will still take. Thread-safe. */
final class Progress {

    private static final long INTERVAL_NANOS = Duration.ofSeconds(2).toNanos();

    private final String phase;
    private final long totalBytes;
    private final LongSupplier nanos;
    private final Consumer<String> output;
    private final long startNanos;
    private long reportedAtNanos;
    private long doneBytes;

    /** Reports to standard error. */
    Progress(String phase, long totalBytes) {
        this(phase, totalBytes, System::nanoTime, System.err::println);
    }

    /**
     * @param totalBytes the expected amount of work, which may be an estimate
     */
    Progress(String phase, long totalBytes, LongSupplier nanos, Consumer<String> output) {
        this.phase = phase;
        this.totalBytes = totalBytes;
        this.nanos = nanos;
        this.output = output;
        this.startNanos = nanos.getAsLong();
        this.reportedAtNanos = startNanos;
        output.accept(phase);
    }

    synchronized void add(long bytes) {
        doneBytes += bytes;
        long now = nanos.getAsLong();
        if (now - reportedAtNanos < INTERVAL_NANOS || doneBytes == 0) {
            return;
        }
        reportedAtNanos = now;
        // An estimated total may be too low.
        double fraction = Math.min(0.99, (double) doneBytes / totalBytes);
        long secondsLeft = (long) Math.ceil((now - startNanos) * (1 - fraction) / fraction / 1e9);
        output.accept(
                "%s: %s %%, about %s left"
                        .formatted(
                                phase,
                                (int) (100 * fraction),
                                PlanText.formatSeconds(secondsLeft)));
    }
}
