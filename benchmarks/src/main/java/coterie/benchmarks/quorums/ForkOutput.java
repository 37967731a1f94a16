package coterie.benchmarks.quorums;

import java.io.PrintWriter;
import java.io.Writer;
import java.nio.charset.StandardCharsets;
import java.util.Collection;
import java.util.function.Consumer;
import org.openjdk.jmh.infra.BenchmarkParams;
import org.openjdk.jmh.infra.IterationParams;
import org.openjdk.jmh.results.BenchmarkResult;
import org.openjdk.jmh.results.IterationResult;
import org.openjdk.jmh.results.RunResult;
import org.openjdk.jmh.runner.format.OutputFormat;

/** Replaces JMH's output. It passes on each iteration's result, and the fork's error messages. */
final class ForkOutput implements OutputFormat {

    private final Consumer<IterationResult> results;
    private volatile PrintWriter err;

    ForkOutput(Consumer<IterationResult> results, PrintWriter err) {
        this.results = results;
        this.err = err;
    }

    void mute() {
        err = new PrintWriter(Writer.nullWriter());
    }

    @Override
    public void iteration(BenchmarkParams benchmark, IterationParams params, int number) {}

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
            BenchmarkParams benchmark, IterationParams params, int number, IterationResult result) {
        results.accept(result);
    }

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
