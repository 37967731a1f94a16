package coterie.benchmarks.charts;

/**
 * A measured value with the range of the runs of which it is the median. A missing value is NaN and
 * leaves a gap in a chart. So does a value that is not positive on a logarithmic axis.
 *
 * @param value usually the median
 * @param low the minimum of the runs; NaN, or the value itself, to show no spread
 * @param high the maximum of the runs; likewise
 */
public record MeasuredValue(double value, double low, double high) {

    /** Of which no spread is shown. */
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
