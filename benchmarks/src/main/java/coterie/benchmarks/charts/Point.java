package coterie.benchmarks.charts;

/**
 * A point of a line chart.
 *
 * @param x must be finite
 * @param y the value measured at x
 */
public record Point(double x, MeasuredValue y) {

    /** Creates a point without a spread. */
    public Point(double x, double y) {
        this(x, MeasuredValue.of(y));
    }
}
