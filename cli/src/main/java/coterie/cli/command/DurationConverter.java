package coterie.cli.command;

import coterie.text.Quantities;
import java.time.Duration;
import picocli.CommandLine;

/** Reads an option such as {@code 60s}, from 100 ms to an hour. */
public final class DurationConverter implements CommandLine.ITypeConverter<Duration> {

    @Override
    public Duration convert(String text) {
        try {
            Duration time = Quantities.parseDuration(text);
            if (time.toMillis() < 100 || time.compareTo(Duration.ofHours(1)) > 0) {
                throw new IllegalArgumentException("is not from 100ms to 1h");
            }
            return time;
        } catch (IllegalArgumentException e) {
            throw new CommandLine.TypeConversionException("'" + text + "' " + e.getMessage());
        }
    }
}
