package coterie.benchmarks.charts;

/**
 * A measured value with its error range, usually the median and range of several runs. A missing
 * value is NaN and leaves a gap in a chart.
 *
 * @param low the lower end of the range; NaN, or the value itself, if there is no range
 * @param high the upper end of the range; NaN, or the value itself, if there is no range
 */
public record MeasuredValue(double value, double low, double high) {

    /** Returns a value without a spread. */
    public static MeasuredValue of(double value) {
        return new MeasuredValue(value, value, value);
    }

    boolean hasSpread() {
        return Double.isFinite(value)
                && Double.isFinite(low)
                && Double.isFinite(high)
                && high > low;
    }
}
