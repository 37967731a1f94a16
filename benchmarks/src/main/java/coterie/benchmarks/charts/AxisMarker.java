package coterie.benchmarks.charts;

/**
 * A labelled vertical dashed line that marks an x value, such as the start of an overload.
 *
 * @param x its position
 * @param label its text
 */
public record AxisMarker(double x, String label) {}
