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
 * @param least the minimum: a number, a size in bytes or a duration in milliseconds
 * @param most the maximum, or {@code Long#MAX_VALUE} if there is none
 * @param rule a condition that a quantity must satisfy besides its bounds
 * @param choices the allowed words, if the value is one of a list
 * @param text a description of the range, with literal values in backquotes
 */
record Range(
        long least,
        long most,
        LongPredicate rule,
        List<String> choices,
        String text,
        @Nullable String standard) {

    static final Range NODE_ID = words("1 to 32 of `a-z`, `0-9`, `-`");
    static final Range ADDRESS = words("`HOST:PORT`");
    static final Range PEM_FILE = words("a PEM file");
    static final Range SECRET_FILE =
            words("a file of " + Secrets.MIN_LENGTH + " or more characters");
    static final Range ON = oneOf("true", "false").withDefault("true");
    static final Range OFF = ON.withDefault("false");
    static final Range GROUP_SIZE = new Range(3, 7, n -> n % 2 == 1, List.of(), "3, 5 or 7", null);

    private Range(long least, long most, String text) {
        this(least, most, _ -> true, List.of(), text, null);
    }

    /** Of a value that is no quantity. */
    static Range words(String text) {
        return new Range(0, 0, text);
    }

    static Range oneOf(String... words) {
        List<String> all = List.of(words);
        String others = String.join("`, `", all.subList(0, all.size() - 1));
        return new Range(0, 0, _ -> true, all, "`" + others + "` or `" + all.getLast() + "`", null);
    }

    static Range atLeast(long least, String text) {
        return new Range(least, Long.MAX_VALUE, text);
    }

    static Range numbers(int least, int most) {
        return new Range(least, most, least + " to " + most);
    }

    static Range powersOfTwo(int most) {
        String text = "a power of two from 1 to " + most;
        return new Range(1, most, n -> Long.bitCount(n) == 1, List.of(), text, null);
    }

    static Range sizes(String least, String most) {
        return new Range(Quantities.bytes(least), Quantities.bytes(most), between(least, most));
    }

    static Range times(String least) {
        return atLeast(millis(least), "at least `" + least + "`");
    }

    static Range times(String least, String most) {
        return new Range(millis(least), millis(most), between(least, most));
    }

    static long millis(String time) {
        return Quantities.time(time).toMillis();
    }

    private static String between(String least, String most) {
        return "`" + least + "` to `" + most + "`";
    }

    Range withDefault(String value) {
        return new Range(least, most, rule, choices, text, value);
    }

    /** The words as a message has them. */
    String plain() {
        return text.replace("`", "");
    }
}
