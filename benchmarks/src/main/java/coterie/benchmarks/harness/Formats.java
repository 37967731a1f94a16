package coterie.benchmarks.harness;

import java.util.Locale;

/** Number formatting that does not depend on the user's locale. */
public final class Formats {
    private Formats() {}

    @SuppressWarnings("AnnotateFormatMethod") // the annotation is in a library that we do not use
    public static String format(String pattern, Object... values) {
        return String.format(Locale.ROOT, pattern, values);
    }

    /** Formats the value, or returns {@code missing} if it is NaN. */
    public static String number(String pattern, double value, String missing) {
        return Double.isNaN(value) ? missing : format(pattern, value);
    }
}
