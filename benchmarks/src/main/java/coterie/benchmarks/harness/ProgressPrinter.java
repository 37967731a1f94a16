package coterie.benchmarks.harness;

import static coterie.benchmarks.harness.Formats.format;

import java.io.PrintWriter;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.Supplier;

/** Prints progress messages, and flushes each at once. */
public final class ProgressPrinter {
    private final PrintWriter out;

    public ProgressPrinter(PrintWriter out) {
        this.out = out;
    }

    public void announceRun(String name, int run, int runs) {
        println(format("run %d of %d: %s", run, runs, name));
    }

    /** Returns a task that prints the message on every {@code calls}th call. */
    public Runnable printEveryNthCall(int calls, Supplier<String> message) {
        AtomicInteger callCount = new AtomicInteger();
        return () -> {
            if (callCount.incrementAndGet() % calls == 0) {
                println(message.get());
            }
        };
    }

    public void println(String text) {
        out.println(text);
        out.flush();
    }
}
