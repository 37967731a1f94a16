package coterie.cli.output;

import coterie.cli.api.ProblemException;
import java.io.BufferedOutputStream;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.charset.StandardCharsets;
import java.util.OptionalInt;
import picocli.CommandLine.Model.UsageMessageSpec;

/** Buffered standard output that accepts raw bytes, because values are binary. */
public final class StandardOutput implements AutoCloseable {

    private static final int BUFFER_BYTES = 64 * 1024;

    private final BufferedOutputStream out = new BufferedOutputStream(System.out, BUFFER_BYTES);
    private int uncheckedBytes;

    /**
     * Prints the bytes.
     *
     * @throws ProblemException if earlier output could not be written
     */
    public void write(byte[] bytes) {
        try {
            out.write(bytes);
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
        uncheckedBytes += bytes.length;
        if (uncheckedBytes >= BUFFER_BYTES) {
            uncheckedBytes = 0;
            requireNoWriteError();
        }
    }

    public void line(String text) {
        write((text + "\n").getBytes(StandardCharsets.UTF_8));
    }

    /** Throws if a write has failed, which System.out reports only on request. */
    public static void requireNoWriteError() {
        if (System.out.checkError()) {
            throw new ProblemException(
                    "output-failed: cannot write to standard output: the disk is full or the pipe is closed");
        }
    }

    // Since JDK 25, System.console() is null without a terminal.
    @SuppressWarnings("SystemConsoleNull")
    public static boolean isTerminal() {
        var console = System.console();
        return console != null && console.isTerminal();
    }

    /** The terminal's columns, which are 80 if it does not tell. Empty without a terminal. */
    public static OptionalInt terminalWidth() {
        return isTerminal()
                ? OptionalInt.of(new UsageMessageSpec().autoWidth(true).width())
                : OptionalInt.empty();
    }

    @Override
    public void close() {
        try {
            out.flush();
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
        requireNoWriteError();
    }
}
