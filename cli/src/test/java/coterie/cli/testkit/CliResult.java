package coterie.cli.testkit;

import static org.assertj.core.api.Assertions.assertThat;

import coterie.cli.Main;
import java.io.ByteArrayOutputStream;
import java.io.OutputStream;
import java.io.PrintStream;
import java.nio.charset.StandardCharsets;

/** How a command ended. */
public record CliResult(int status, String out, String err) {

    /** Runs a command in this process. One at a time. */
    public static CliResult run(String... arguments) {
        return runWithOutput(new ByteArrayOutputStream(), arguments);
    }

    /** What it printed, which it must have done without a failure. */
    public String assertSuccess() {
        assertThat(status).as(out + err).isZero();
        return out;
    }

    /** Runs a command that prints into a stream. */
    public static synchronized CliResult runWithOutput(OutputStream outBytes, String... arguments) {
        PrintStream out = System.out;
        PrintStream err = System.err;
        ByteArrayOutputStream errBytes = new ByteArrayOutputStream();
        System.setOut(new PrintStream(outBytes, true, StandardCharsets.UTF_8));
        System.setErr(new PrintStream(errBytes, true, StandardCharsets.UTF_8));
        try {
            int status = Main.run(arguments);
            return new CliResult(
                    status,
                    outBytes instanceof ByteArrayOutputStream captured
                            ? captured.toString(StandardCharsets.UTF_8)
                            : "",
                    errBytes.toString(StandardCharsets.UTF_8));
        } finally {
            System.setOut(out);
            System.setErr(err);
        }
    }
}
