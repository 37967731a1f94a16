package coterie.benchmarks.charts;

import coterie.benchmarks.charts.Axis.Spacing;
import java.math.BigDecimal;
import java.math.MathContext;
import java.text.DecimalFormat;
import java.text.DecimalFormatSymbols;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Deque;
import java.util.DoubleSummaryStatistics;
import java.util.List;
import java.util.Locale;

/**
 * Maps values to positions on an axis, and chooses its ticks. Ticks are 1, 2 or 5 times a power of
 * ten apart or, on a logarithmic axis, are such numbers themselves.
 */
final class Scale {

    /** The maximum number of intervals between the ticks of a linear axis. */
    private static final int MAX_STEPS = 6;

    /** A logarithmic axis that would have more ticks shows only powers of ten. */
    private static final int MAX_LOGARITHMIC_TICKS = 7;

    /** The minimum distance between ticks on a square-root axis, as a fraction of its length. */
    private static final double MIN_DISTANCE = .09;

    private static final int[] MANTISSAS = {1, 2, 5};

    private final Spacing spacing;
    private final double low;
    private final double high;
    private final List<Double> ticks;

    private Scale(Spacing spacing, double low, double high, List<Double> ticks) {
        this.spacing = spacing;
        this.low = low;
        this.high = high;
        this.ticks = List.copyOf(ticks);
    }

    static Scale linear(double... values) {
        DoubleSummaryStatistics extent =
                Arrays.stream(values).filter(Double::isFinite).summaryStatistics();
        double min = extent.getCount() == 0 ? 0 : Math.min(0, extent.getMin());
        double max = extent.getCount() == 0 ? 0 : Math.max(0, extent.getMax());
        if (max == min) {
            max = 1;
        }
        double step = roundUpToTick((max - min) / MAX_STEPS);
        // Rounding must neither add an empty step nor cut the last value off.
        long first = (long) Math.floor(min / step + 1e-9);
        long last = (long) Math.ceil(max / step - 1e-9);
        List<Double> ticks = new ArrayList<>();
        for (long i = first; i <= last; i++) {
            ticks.add(rounded(i * step));
        }
        return new Scale(Spacing.LINEAR, first * step, last * step, ticks);
    }

    static Scale squareRoot(double... values) {
        double high = linear(Arrays.stream(values).filter(value -> value >= 0).toArray()).high;
        Deque<Double> ticks = new ArrayDeque<>(List.of(rounded(high)));
        for (double tick = roundDownToTick(high / 1.5);
                Math.sqrt(tick / high) >= MIN_DISTANCE;
                tick = roundDownToTick(tick / 1.5)) {
            if (Math.sqrt(ticks.getFirst() / high) - Math.sqrt(tick / high) >= MIN_DISTANCE) {
                ticks.addFirst(rounded(tick));
            }
        }
        ticks.addFirst(0.0);
        return new Scale(Spacing.SQUARE_ROOT, 0, high, List.copyOf(ticks));
    }

    static Scale logarithmic(double... values) {
        DoubleSummaryStatistics extent =
                Arrays.stream(values)
                        .filter(value -> Double.isFinite(value) && value > 0)
                        .summaryStatistics();
        double min = extent.getCount() == 0 ? 1 : extent.getMin();
        double max = extent.getCount() == 0 ? 10 : extent.getMax();
        double high = roundUpToTick(max);
        double low = roundDownToTick(min);
        if (high == low) {
            high = roundUpToTick(high * 1.5);
        }
        List<Double> ticks = new ArrayList<>();
        for (double tick = low; tick <= high * (1 + 1e-9); tick = roundUpToTick(tick * 1.5)) {
            ticks.add(rounded(tick));
        }
        if (ticks.size() > MAX_LOGARITHMIC_TICKS) {
            ticks.removeIf(tick -> Math.abs(Math.log10(tick) - Math.rint(Math.log10(tick))) > 1e-9);
        }
        return new Scale(Spacing.LOGARITHMIC, low, high, ticks);
    }

    /** Rounds up to 1, 2 or 5 times a power of ten. */
    private static double roundUpToTick(double value) {
        int exponent = (int) Math.floor(Math.log10(value)) - 1;
        while (true) {
            for (int mantissa : MANTISSAS) {
                double candidate =
                        new BigDecimal(mantissa).scaleByPowerOfTen(exponent).doubleValue();
                if (candidate >= value * (1 - 1e-9)) {
                    return candidate;
                }
            }
            exponent++;
        }
    }

    /**
     * Rounds down to 1, 2 or 5 times a power of ten. This works because the reciprocal of such a
     * number has the same form.
     */
    private static double roundDownToTick(double value) {
        return 1 / roundUpToTick(1 / value);
    }

    private static double rounded(double value) {
        return new BigDecimal(value).round(new MathContext(12)).doubleValue();
    }

    boolean canShow(double value) {
        return switch (spacing) {
            case LINEAR -> Double.isFinite(value);
            case SQUARE_ROOT -> Double.isFinite(value) && value >= 0;
            case LOGARITHMIC -> Double.isFinite(value) && value > 0;
        };
    }

    /** Returns the position of a value along the axis, clamped between 0 (start) and 1 (end). */
    double fractionOf(double value) {
        if (value <= low) {
            return 0;
        }
        double fraction =
                switch (spacing) {
                    case LINEAR -> (value - low) / (high - low);
                    case SQUARE_ROOT -> Math.sqrt(value / high);
                    case LOGARITHMIC -> Math.log(value / low) / Math.log(high / low);
                };
        return Math.min(1, fraction);
    }

    /** Returns the ticks in ascending order. */
    List<Double> ticks() {
        return ticks;
    }

    static String formatTick(double tick) {
        return new DecimalFormat("#,##0.######", DecimalFormatSymbols.getInstance(Locale.ROOT))
                .format(tick);
    }
}
