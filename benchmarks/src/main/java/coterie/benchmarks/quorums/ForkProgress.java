package coterie.benchmarks.quorums;

import java.io.PrintWriter;
import java.nio.charset.StandardCharsets;
import java.util.Collection;
import java.util.List;
import org.openjdk.jmh.infra.BenchmarkParams;
import org.openjdk.jmh.infra.IterationParams;
import org.openjdk.jmh.results.BenchmarkResult;
import org.openjdk.jmh.results.IterationResult;
import org.openjdk.jmh.results.RunResult;
import org.openjdk.jmh.runner.format.OutputFormat;

/** Replaces JMH's output with a line for every 10%, and passes on the fork's error messages. */
final class ForkProgress implements OutputFormat {

    private final String forkLabel;
    private final List<QuorumSchedule.Step> steps;
    private final PrintWriter err;
    private int lastPercent = -1;

    ForkProgress(String forkLabel, List<QuorumSchedule.Step> steps, PrintWriter err) {
        this.forkLabel = forkLabel;
        this.steps = steps;
        this.err = err;
    }

    @Override
    public void iteration(BenchmarkParams benchmark, IterationParams params, int number) {
        int percent = 10 * (10 * (number - 1) / steps.size());
        if (percent != lastPercent) {
            lastPercent = percent;
            println(forkLabel + ", " + percent + "% done");
        }
    }

    @Override
    public void println(String line) {
        // JMH's own progress lines start with #.
        if (!line.isBlank() && !line.startsWith("#")) {
            err.println(line);
            flush();
        }
    }

    @Override
    public void print(String text) {
        err.print(text);
        flush();
    }

    @Override
    public void write(int b) {
        err.write(b);
    }

    @Override
    public void write(byte[] bytes) {
        print(new String(bytes, StandardCharsets.UTF_8));
    }

    @Override
    public void flush() {
        err.flush();
    }

    @Override
    public void close() {
        flush();
    }

    @Override
    public void iterationResult(
            BenchmarkParams benchmark,
            IterationParams params,
            int number,
            IterationResult result) {}

    @Override
    public void startBenchmark(BenchmarkParams benchmark) {}

    @Override
    public void endBenchmark(BenchmarkResult result) {}

    @Override
    public void startRun() {}

    @Override
    public void endRun(Collection<RunResult> results) {}

    @Override
    public void verbosePrintln(String line) {}
}
