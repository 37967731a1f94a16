package coterie.benchmarks.harness;

import java.math.BigDecimal;
import java.math.MathContext;
import java.util.Locale;

/** Number formatting that does not depend on the user's locale. */
public final class Formats {
    private Formats() {}

    @SuppressWarnings("AnnotateFormatMethod") // the annotation is in a library that we do not use
    public static String format(String pattern, Object... values) {
        return String.format(Locale.ROOT, pattern, values);
    }

    /** Rounds to two significant digits. NaN becomes a dash. */
    public static String twoSignificantDigits(double value) {
        if (!Double.isFinite(value)) {
            return "–";
        }
        BigDecimal rounded = new BigDecimal(value).round(new MathContext(2));
        return format("%,." + Math.max(0, rounded.scale()) + "f", rounded);
    }

    /** Formats a fraction in whole percent, or as a dash if it is not finite. */
    public static String percent(double fraction) {
        return Double.isFinite(fraction) ? format("%.0f %%", 100 * fraction) : "–";
    }

    /** Formats the value, or returns {@code missing} if it is NaN. */
    public static String formatOrElse(String pattern, double value, String missing) {
        return Double.isNaN(value) ? missing : format(pattern, value);
    }
}
