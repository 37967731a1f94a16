package coterie.text;

import java.math.BigDecimal;
import java.time.Duration;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/** Parses sizes such as {@code 64MiB} and durations such as {@code 500ms}. */
public final class Quantities {

    private static final Pattern NUMBER_AND_UNIT = Pattern.compile("([0-9]{1,15}) ?([A-Za-z]*)");

    private static final Map<String, Long> SIZE_UNITS =
            Map.of(
                    "", 1L, "B", 1L, "KiB", 1L << 10, "MiB", 1L << 20, "GiB", 1L << 30, "TiB",
                    1L << 40);

    private static final Map<String, Duration> TIME_UNITS =
            Map.of(
                    "ms", Duration.ofMillis(1),
                    "s", Duration.ofSeconds(1),
                    "m", Duration.ofMinutes(1),
                    "h", Duration.ofHours(1),
                    "d", Duration.ofDays(1));

    public static final Duration MAX_DURATION = Duration.ofDays(36_500);

    private Quantities() {}

    /**
     * Formats a duration for {@link #parseDuration}, in the largest unit that leaves no remainder.
     */
    public static String formatDuration(long millis) {
        return TIME_UNITS.entrySet().stream()
                .filter(unit -> millis > 0 && millis % unit.getValue().toMillis() == 0)
                .max(Map.Entry.comparingByValue())
                .map(unit -> millis / unit.getValue().toMillis() + unit.getKey())
                .orElse(Long.toString(millis));
    }

    /**
     * Parses a size.
     *
     * @throws IllegalArgumentException if the text is not a valid size
     */
    public static long parseBytes(String text) {
        Matcher matcher = NUMBER_AND_UNIT.matcher(text.strip());
        Long unit = matcher.matches() ? SIZE_UNITS.get(matcher.group(2)) : null;
        if (unit == null) {
            throw new IllegalArgumentException(
                    "is not a size: write a number and B, KiB, MiB, GiB or TiB, such as 64MiB");
        }
        BigDecimal bytes = new BigDecimal(matcher.group(1)).multiply(new BigDecimal(unit));
        if (bytes.compareTo(new BigDecimal(Long.MAX_VALUE)) > 0) {
            throw new IllegalArgumentException("is too large");
        }
        return bytes.longValueExact();
    }

    /** Like {@link #parseDuration}, but empty if the text is invalid or out of this range. */
    public static Optional<Duration> parseDurationBetween(String text, Duration min, Duration max) {
        try {
            return Optional.of(parseDuration(text))
                    .filter(time -> time.compareTo(min) >= 0 && time.compareTo(max) <= 0);
        } catch (IllegalArgumentException _) {
            return Optional.empty();
        }
    }

    /**
     * Parses a duration, such as {@code 90m} or {@code 1h30m}. Units must descend, and are in lower
     * case because {@code 1M} could mean a month.
     *
     * @throws IllegalArgumentException if the text is not a valid duration
     */
    public static Duration parseDuration(String text) {
        String rest = text.strip();
        Duration total = Duration.ZERO;
        Duration previousUnit = MAX_DURATION;
        do {
            Matcher part = NUMBER_AND_UNIT.matcher(rest);
            Duration unit = part.lookingAt() ? TIME_UNITS.get(part.group(2)) : null;
            if (unit == null || unit.compareTo(previousUnit) >= 0) {
                throw new IllegalArgumentException(
                        "is not a duration: write a number and "
                                + String.join(", ", new TreeMap<>(TIME_UNITS).keySet())
                                + ", such as 500ms or 10s");
            }
            long count = Long.parseLong(part.group(1));
            if (count > MAX_DURATION.minus(total).toMillis() / unit.toMillis()) {
                throw new IllegalArgumentException("is longer than a century");
            }
            total = total.plusMillis(count * unit.toMillis());
            previousUnit = unit;
            rest = rest.substring(part.end()).stripLeading();
        } while (!rest.isEmpty());
        return total;
    }
}
