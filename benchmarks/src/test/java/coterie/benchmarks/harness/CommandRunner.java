package coterie.benchmarks.harness;

import java.io.PrintWriter;
import java.io.StringWriter;
import java.util.function.Supplier;
import picocli.CommandLine;

/** Runs a command in this process, and collects its output over all runs. */
public final class CommandRunner {
    private final StringWriter out = new StringWriter();
    private final StringWriter err = new StringWriter();
    private final Supplier<BenchmarkCommand> command;

    public CommandRunner(Supplier<BenchmarkCommand> command) {
        this.command = command;
    }

    /** Returns the exit status. */
    public int run(String... options) {
        return new CommandLine(command.get())
                .setOut(new PrintWriter(out))
                .setErr(new PrintWriter(err))
                .execute(options);
    }

    public String out() {
        return out.toString();
    }

    public String err() {
        return err.toString();
    }
}
