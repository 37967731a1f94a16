package coterie.telemetry;

import static java.nio.charset.StandardCharsets.UTF_8;

import ch.qos.logback.classic.spi.ILoggingEvent;
import ch.qos.logback.classic.util.LevelToSyslogSeverity;
import ch.qos.logback.core.encoder.Encoder;
import ch.qos.logback.core.encoder.EncoderBase;
import ch.qos.logback.core.net.SyslogConstants;
import java.io.BufferedOutputStream;
import java.io.FileDescriptor;
import java.io.FileOutputStream;
import java.io.FilterOutputStream;
import java.io.IOException;
import java.io.OutputStream;
import java.io.PrintStream;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Map;
import java.util.stream.Collectors;

/**
 * Gives lines their priority if standard error is systemd's journal, which takes it from a prefix
 * such as {@code <4>}, and removes that prefix.
 */
public final class Journal {

    private static final boolean IS_STANDARD_ERROR = isStandardError();

    private Journal() {}

    /** A child inherits the variable, even if its output goes elsewhere. */
    private static boolean isStandardError() {
        String stream = System.getenv("JOURNAL_STREAM");
        if (stream == null) {
            return false;
        }
        try {
            Map<String, Object> file =
                    Files.readAttributes(Path.of("/proc/self/fd/2"), "unix:dev,ino");
            return stream.equals(file.get("dev") + ":" + file.get("ino"));
        } catch (IOException _) {
            return false;
        }
    }

    static Encoder<ILoggingEvent> withPriorities(Encoder<ILoggingEvent> encoder) {
        if (!IS_STANDARD_ERROR) {
            return encoder;
        }
        return new EncoderBase<>() {
            @Override
            public byte[] headerBytes() {
                return encoder.headerBytes();
            }

            @Override
            public byte[] encode(ILoggingEvent event) {
                String prefix = prefix(LevelToSyslogSeverity.convert(event));
                return new String(encoder.encode(event), UTF_8)
                        .lines()
                        .collect(Collectors.joining("\n" + prefix, prefix, "\n"))
                        .getBytes(UTF_8);
            }

            @Override
            public byte[] footerBytes() {
                return encoder.footerBytes();
            }
        };
    }

    /** What a node prints besides its log says why it exits, so that becomes a warning. */
    public static void markPrintedErrors() {
        if (!IS_STANDARD_ERROR) {
            return;
        }
        byte[] prefix = prefix(SyslogConstants.WARNING_SEVERITY).getBytes(UTF_8);
        OutputStream error = new BufferedOutputStream(new FileOutputStream(FileDescriptor.err));
        OutputStream marked =
                new FilterOutputStream(error) {
                    private boolean startsLine = true;

                    @Override
                    public void write(int next) throws IOException {
                        if (startsLine) {
                            out.write(prefix);
                        }
                        out.write(next);
                        startsLine = next == '\n';
                    }
                };
        System.setErr(new PrintStream(marked, true, UTF_8));
    }

    private static String prefix(int priority) {
        return "<" + priority + ">";
    }
}
