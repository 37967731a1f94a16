package coterie.benchmarks.harness;

import static coterie.benchmarks.harness.Formats.format;

import java.io.IOException;
import java.io.PrintWriter;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.function.Supplier;

/**
 * Keeps JIT compilation and stolen CPU time out of a benchmark's rounds, and reports where it could
 * not. A round measures each of the compared cases once. Its result never decides a repetition.
 */
public final class Rounds {
    private static final int TOLERATED_PERCENT = 5;

    /** The work of one round. */
    public interface Round<T> {
        T run() throws IOException, InterruptedException;
    }

    private record Attempt<T>(T result, long nanos, double stolenPercent, double compilerPercent) {}

    private final long patienceNanos;
    private final Supplier<CpuCounters> counters;
    private final List<String> notes = new ArrayList<>();
    private int kept;
    private int repetitions;
    private long repetitionNanos;

    /**
     * @param patience limits each wait for the compilers, and all repetitions together. A round
     *     that has begun is completed.
     */
    public Rounds(Duration patience) {
        this(patience, CpuCounters::read);
    }

    Rounds(Duration patience, Supplier<CpuCounters> counters) {
        this.patienceNanos = patience.toNanos();
        this.counters = counters;
    }

    /** Runs the round unmeasured, at least once, until the JIT compilers are nearly idle. */
    public void awaitCompilation(String name, Round<?> round)
            throws IOException, InterruptedException {
        long nanos = 0;
        Attempt<?> last;
        do {
            last = attempt(round);
            nanos += last.nanos();
        } while (last.compilerPercent() > TOLERATED_PERCENT && nanos < patienceNanos);
        notes.add(
                format(
                        "%s: compilation %s in %.0f s, at %.1f%% of a core",
                        name,
                        last.compilerPercent() > TOLERATED_PERCENT ? "did not settle" : "settled",
                        nanos / 1e9,
                        last.compilerPercent()));
    }

    /** Repeats the round while the host steals CPU time, and returns the least disturbed result. */
    public <T> T measure(String name, Round<T> round) throws IOException, InterruptedException {
        Attempt<T> best = attempt(round);
        while (best.stolenPercent() > TOLERATED_PERCENT && repetitionNanos < patienceNanos) {
            Attempt<T> next = attempt(round);
            repetitions++;
            repetitionNanos += next.nanos();
            if (next.stolenPercent() < best.stolenPercent()) {
                best = next;
            }
        }
        return keep(name, best);
    }

    /** Prints the items of a Markdown list. */
    public void printNotes(PrintWriter out) {
        if (counters.get().ticks() == 0) {
            out.println("- compilation and stolen CPU time are checked only on Linux");
            return;
        }
        if (kept > 0) {
            out.println(
                    format(
                                    "- rounds: %d kept, %d discarded because the host stole over %d%%",
                                    kept, repetitions, TOLERATED_PERCENT)
                            + " of the CPU time");
        }
        notes.forEach(note -> out.println("- " + note));
    }

    private <T> T keep(String name, Attempt<T> attempt) {
        kept++;
        if (attempt.stolenPercent() > TOLERATED_PERCENT) {
            notes.add(
                    format(
                            "%s: kept although the host stole %.0f%%",
                            name, attempt.stolenPercent()));
        }
        return attempt.result();
    }

    private <T> Attempt<T> attempt(Round<T> round) throws IOException, InterruptedException {
        CpuCounters before = counters.get();
        T result = round.run();
        CpuCounters after = counters.get();
        return new Attempt<>(
                result,
                after.nanoTime() - before.nanoTime(),
                after.stolenPercentSince(before),
                after.compilerPercentSince(before));
    }
}
