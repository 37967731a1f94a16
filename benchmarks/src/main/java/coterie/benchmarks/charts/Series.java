package coterie.benchmarks.charts;

import java.util.List;

/**
 * One line of a line chart.
 *
 * @param label the legend label
 * @param points in the order in which they are joined
 * @param isDashed whether it is drawn dashed, without point markers, and in the colour of the
 *     preceding solid line; used to show a prediction beside a measurement
 */
public record Series(String label, List<Point> points, boolean isDashed) {

    /** Copies the list. */
    public Series {
        points = List.copyOf(points);
    }

    /** Creates a solid line with its own colour. */
    public Series(String label, List<Point> points) {
        this(label, points, false);
    }
}
