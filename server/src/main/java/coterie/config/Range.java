package coterie.config;

import coterie.security.Secrets;
import coterie.text.Quantities;
import java.util.List;
import java.util.function.LongPredicate;
import org.jspecify.annotations.Nullable;

/**
 * The allowed values of a setting, and its default. {@code SettingValues} enforces the range, and
 * the manual shows it.
 *
 * @param min the minimum: a number, a size in bytes or a duration in milliseconds
 * @param max the maximum, or {@code Long#MAX_VALUE} if there is none
 * @param rule a condition that a quantity must satisfy besides its bounds
 * @param choices the allowed words, if the value is one of a list
 * @param text a description of the range, with literal values in backquotes
 */
record Range(
        long min,
        long max,
        LongPredicate rule,
        List<String> choices,
        String text,
        @Nullable String defaultValue) {

    static final Range NODE_ID = describedAs("1 to 32 of `a-z`, `0-9`, `-`");
    static final Range ADDRESS = describedAs("`HOST:PORT`");
    static final Range PEM_FILE = describedAs("a PEM file");
    static final Range SECRET_FILE =
            describedAs("a file of " + Secrets.MIN_LENGTH + " or more characters");
    static final Range BOOLEAN_DEFAULT_TRUE = oneOf("true", "false").withDefault("true");
    static final Range BOOLEAN_DEFAULT_FALSE = BOOLEAN_DEFAULT_TRUE.withDefault("false");
    static final Range PAXOS_GROUP_SIZE =
            new Range(3, 7, n -> n % 2 == 1, List.of(), "3, 5 or 7", null);

    private Range(long min, long max, String text) {
        this(min, max, _ -> true, List.of(), text, null);
    }

    /** The range of a non-numeric value, which has only a description. */
    static Range describedAs(String text) {
        return new Range(0, 0, text);
    }

    static Range oneOf(String... words) {
        List<String> choices = List.of(words);
        String allButLast = String.join("`, `", choices.subList(0, choices.size() - 1));
        return new Range(
                0,
                0,
                _ -> true,
                choices,
                "`" + allButLast + "` or `" + choices.getLast() + "`",
                null);
    }

    static Range atLeast(long min, String text) {
        return new Range(min, Long.MAX_VALUE, text);
    }

    static Range numbers(int min, int max) {
        return new Range(min, max, min + " to " + max);
    }

    static Range powersOfTwo(int max) {
        String text = "a power of two from 1 to " + max;
        return new Range(1, max, n -> Long.bitCount(n) == 1, List.of(), text, null);
    }

    static Range sizes(String min, String max) {
        return new Range(Quantities.parseBytes(min), Quantities.parseBytes(max), between(min, max));
    }

    static Range durations(String min) {
        return atLeast(millis(min), "at least `" + min + "`");
    }

    static Range durations(String min, String max) {
        return new Range(millis(min), millis(max), between(min, max));
    }

    static long millis(String time) {
        return Quantities.parseDuration(time).toMillis();
    }

    private static String between(String min, String max) {
        return "`" + min + "` to `" + max + "`";
    }

    Range withDefault(String value) {
        return new Range(min, max, rule, choices, text, value);
    }

    /** The description without backquotes, for error messages. */
    String plainText() {
        return text.replace("`", "");
    }
}
