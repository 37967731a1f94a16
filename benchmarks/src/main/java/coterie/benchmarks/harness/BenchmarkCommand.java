package coterie.benchmarks.harness;

import java.io.PrintWriter;
import java.time.Duration;
import java.util.Objects;
import java.util.concurrent.Callable;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.ParameterException;
import picocli.CommandLine.Spec;

/** The base class of {@code ./coterie bench} and its subcommands. */
public abstract class BenchmarkCommand implements Callable<Integer> {
    @Spec private @Nullable CommandSpec spec;

    /**
     * Runs the benchmark and returns the exit status.
     *
     * @throws IllegalArgumentException if an option is invalid; this is reported as a usage error
     */
    protected abstract int run() throws Exception;

    @Override
    public final Integer call() throws Exception {
        try {
            return run();
        } catch (IllegalArgumentException e) {
            throw new ParameterException(commandLine(), e.getMessage(), e);
        }
    }

    protected final PrintWriter out() {
        return commandLine().getOut();
    }

    protected final PrintWriter err() {
        return commandLine().getErr();
    }

    /** Prints the message to standard error, and returns the exit status of a failure. */
    protected final int fail(String message) {
        err().println(message);
        return 1;
    }

    /** Converts the value of an option in seconds, to the nearest millisecond. */
    public static Duration duration(double seconds) {
        return Duration.ofMillis(Math.round(seconds * 1e3));
    }

    private CommandLine commandLine() {
        return Objects.requireNonNull(spec).commandLine();
    }
}
