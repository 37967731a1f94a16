package coterie.config;

import coterie.text.Quantities;
import java.io.IOException;
import java.nio.file.InvalidPathException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Objects;
import java.util.OptionalLong;
import java.util.function.ToLongFunction;
import org.jspecify.annotations.Nullable;

/**
 * Parses settings into typed values. An invalid value is recorded as an error and replaced with a
 * valid one, so that the remaining settings are still checked.
 */
record SettingValues(SettingSources sources) {

    /** Reads a file. */
    interface FileReader<T> {
        T read(Path file) throws IOException;
    }

    void reject(Setting setting, String reason) {
        sources.recordError(sources.invalid(setting, reason));
    }

    private String text(Setting setting) {
        return Objects.requireNonNull(sources.text(setting));
    }

    String choice(Setting setting) {
        List<String> allowed = setting.range().choices();
        if (allowed.contains(text(setting))) {
            return text(setting);
        }
        reject(setting, "is neither " + String.join(" nor ", allowed));
        return Objects.requireNonNull(setting.defaultValue());
    }

    boolean isTrue(Setting setting) {
        return choice(setting).equals("true");
    }

    int number(Setting setting) {
        return (int) quantity(setting, text -> Integer.parseInt(text.strip()));
    }

    long bytes(Setting setting) {
        return quantity(setting, Quantities::parseBytes);
    }

    /** Empty for {@code auto}. */
    OptionalLong bytesOrAuto(Setting setting) {
        return text(setting).equals("auto")
                ? OptionalLong.empty()
                : OptionalLong.of(bytes(setting));
    }

    Duration duration(Setting setting) {
        return Duration.ofMillis(quantity(setting, Range::millis));
    }

    private long quantity(Setting setting, ToLongFunction<String> parser) {
        Range range = setting.range();
        String outOfRange = "is out of range: it must be " + range.plainText();
        try {
            long quantity = parser.applyAsLong(text(setting));
            if (quantity >= range.min() && quantity <= range.max() && range.rule().test(quantity)) {
                return quantity;
            }
            reject(setting, outOfRange);
        } catch (IllegalArgumentException e) {
            reject(
                    setting,
                    e instanceof NumberFormatException
                            ? outOfRange
                            : String.valueOf(e.getMessage()));
        }
        return range.min();
    }

    /** Returns null if the setting is not set. */
    @Nullable Path path(Setting setting) {
        return file(setting, path -> path);
    }

    /**
     * Reads the file that the setting names. Returns null if the setting is not set, or if the file
     * is unusable, which is recorded as an error.
     */
    <T> @Nullable T file(Setting setting, FileReader<T> reader) {
        if (sources.has(setting) && FileProblem.isUrl(text(setting))) {
            reject(setting, "must be a local path, not a URL");
            return null;
        }
        try {
            return sources.has(setting) ? reader.read(Path.of(text(setting).strip())) : null;
        } catch (IOException e) {
            reject(setting, "cannot be used: " + FileProblem.reason(e));
        } catch (InvalidPathException _) {
            reject(setting, "is not a valid file name");
        }
        return null;
    }
}
