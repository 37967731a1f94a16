package coterie.cli.monitor;

import java.math.BigDecimal;
import java.math.MathContext;
import java.math.RoundingMode;

/** Formats measured numbers. */
final class Figures {

    private Figures() {}

    static String plain(double number) {
        return BigDecimal.valueOf(number).stripTrailingZeros().toPlainString();
    }

    /** Rounds up to the two digits that a few hundred samples can support. */
    static String estimate(double number) {
        return plain(
                BigDecimal.valueOf(number)
                        .round(new MathContext(2, RoundingMode.UP))
                        .doubleValue());
    }
}
