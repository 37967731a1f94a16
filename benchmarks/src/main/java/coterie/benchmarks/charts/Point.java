package coterie.benchmarks.charts;

/**
 * A point of a line chart.
 *
 * @param x finite
 * @param y the value measured at x
 */
public record Point(double x, Reading y) {

    /** Without a spread. */
    public Point(double x, double y) {
        this(x, Reading.of(y));
    }
}
