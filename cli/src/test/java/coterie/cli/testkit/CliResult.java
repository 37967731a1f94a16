package coterie.cli.testkit;

import static org.assertj.core.api.Assertions.assertThat;

import coterie.cli.Main;
import java.io.ByteArrayOutputStream;
import java.io.OutputStream;
import java.io.PrintStream;
import java.nio.charset.StandardCharsets;

/** The exit status and output of a command. */
public record CliResult(int status, String out, String err) {

    /**
     * Runs a command in this process. Calls are serialized, because they redirect the standard
     * streams.
     */
    public static CliResult run(String... arguments) {
        return runWithOutput(new ByteArrayOutputStream(), arguments);
    }

    /** Asserts that the exit status is 0, and returns the standard output. */
    public String assertSuccess() {
        assertThat(status).as(out + err).isZero();
        return out;
    }

    /** Runs a command with its standard output redirected to the stream. */
    public static CliResult runWithOutput(OutputStream outBytes, String... arguments) {
        return capture(outBytes, new ByteArrayOutputStream(), arguments);
    }

    /** Runs a command with both streams in {@link #out}, as a terminal shows them. */
    public static CliResult runInterleaved(String... arguments) {
        ByteArrayOutputStream both = new ByteArrayOutputStream();
        return capture(both, both, arguments);
    }

    private static synchronized CliResult capture(
            OutputStream outBytes, ByteArrayOutputStream errBytes, String... arguments) {
        PrintStream out = System.out;
        PrintStream err = System.err;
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
