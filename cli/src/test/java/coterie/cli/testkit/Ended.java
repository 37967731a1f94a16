package coterie.cli.testkit;

import static org.assertj.core.api.Assertions.assertThat;

import coterie.cli.Main;
import java.io.ByteArrayOutputStream;
import java.io.OutputStream;
import java.io.PrintStream;
import java.nio.charset.StandardCharsets;

/** How a command ended. */
public record Ended(int status, String out, String err) {

    /** Runs a command in this process. One at a time. */
    public static Ended of(String... arguments) {
        return into(new ByteArrayOutputStream(), arguments);
    }

    /** What it printed, which it must have done without a failure. */
    public String printed() {
        assertThat(status).as(out + err).isZero();
        return out;
    }

    /** Runs a command that prints into a stream. */
    public static synchronized Ended into(OutputStream outBytes, String... arguments) {
        PrintStream out = System.out;
        PrintStream err = System.err;
        ByteArrayOutputStream errBytes = new ByteArrayOutputStream();
        System.setOut(new PrintStream(outBytes, true, StandardCharsets.UTF_8));
        System.setErr(new PrintStream(errBytes, true, StandardCharsets.UTF_8));
        try {
            int status = Main.run(arguments);
            return new Ended(
                    status,
                    outBytes instanceof ByteArrayOutputStream printed
                            ? printed.toString(StandardCharsets.UTF_8)
                            : "",
                    errBytes.toString(StandardCharsets.UTF_8));
        } finally {
            System.setOut(out);
            System.setErr(err);
        }
    }
}
