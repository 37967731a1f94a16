package coterie.benchmarks.charts;

import coterie.benchmarks.charts.ChartLayout.Swatch;
import coterie.benchmarks.charts.SvgBuilder.Anchor;
import java.util.ArrayList;
import java.util.List;
import java.util.stream.DoubleStream;
import java.util.stream.Stream;

/**
 * A line chart in which each point shows the spread of its runs.
 *
 * @param title the chart's title
 * @param x the horizontal axis
 * @param y the vertical axis
 * @param series the lines, of which the first must be solid, and at most {@value #MAX_SOLID_LINES}
 *     may be
 * @param markers markers on the x axis, within or beyond the range of the points
 */
public record LineChart(String title, Axis x, Axis y, List<Series> series, List<AxisMarker> markers)
        implements Chart {

    /** Limited by the number of distinguishable colours. */
    public static final int MAX_SOLID_LINES = SvgBuilder.COLOUR_COUNT;

    /** A line with more points is drawn without point markers. */
    private static final int MAX_MARKED_POINTS = 40;

    /** Copies and validates the lists. */
    public LineChart {
        series = List.copyOf(series);
        markers = List.copyOf(markers);
        long solidCount = series.stream().filter(line -> !line.isDashed()).count();
        if (solidCount > MAX_SOLID_LINES) {
            throw new IllegalArgumentException(
                    solidCount + " lines: a chart has at most " + MAX_SOLID_LINES);
        }
        if (!series.isEmpty() && series.getFirst().isDashed()) {
            throw new IllegalArgumentException("the first line must not be dashed");
        }
    }

    /** Creates a chart without markers on the x axis. */
    public LineChart(String title, Axis x, Axis y, List<Series> series) {
        this(title, x, y, series, List.of());
    }

    @Override
    public String svg() {
        Scale xScale =
                x.scaleFor(
                        DoubleStream.concat(
                                        points().mapToDouble(Point::x),
                                        markers.stream().mapToDouble(AxisMarker::x))
                                .toArray());
        Scale yScale = y.scaleFor(ChartLayout.axisValues(points().map(Point::y).toList()));
        List<ChartLayout.LegendEntry> legend = new ArrayList<>();
        int[] colours = colours();
        for (int i = 0; i < colours.length; i++) {
            Series line = series.get(i);
            legend.add(
                    new ChartLayout.LegendEntry(
                            colours[i],
                            line.isDashed() ? Swatch.DASHED : Swatch.LINE,
                            line.label()));
        }
        ChartLayout layout = new ChartLayout(title, legend, y.label(), yScale);
        SvgBuilder drawing = layout.drawing();
        for (double tick : xScale.ticks()) {
            double position = xPosition(layout, xScale, tick);
            drawing.line("grid", position, layout.top(), position, layout.bottom());
            drawing.text(
                    "quiet", Anchor.MIDDLE, position, layout.bottom() + 18, Scale.formatTick(tick));
        }
        layout.drawXAxis(x.label());
        for (AxisMarker marker : markers) {
            double position = xPosition(layout, xScale, marker.x());
            drawing.line("mark", position, layout.top(), position, layout.bottom());
            drawing.text("quiet", Anchor.START, position + 5, layout.top() + 12, marker.label());
        }
        for (int i = 0; i < colours.length; i++) {
            draw(series.get(i), colours[i], layout, xScale, yScale);
        }
        return drawing.build();
    }

    private Stream<Point> points() {
        return series.stream().flatMap(line -> line.points().stream());
    }

    private int[] colours() {
        int[] colours = new int[series.size()];
        int last = -1;
        for (int i = 0; i < colours.length; i++) {
            last += series.get(i).isDashed() ? 0 : 1;
            colours[i] = last;
        }
        return colours;
    }

    private static double xPosition(ChartLayout layout, Scale xScale, double value) {
        return layout.left() + xScale.fractionOf(value) * (layout.right() - layout.left());
    }

    private static void draw(
            Series series, int colour, ChartLayout layout, Scale xScale, Scale yScale) {
        String cssClass = (series.isDashed() ? "line dashed c" : "line c") + colour;
        boolean hasPointMarkers = !series.isDashed() && series.points().size() <= MAX_MARKED_POINTS;
        List<double[]> segment = new ArrayList<>();
        List<double[]> markerPositions = new ArrayList<>();
        for (Point point : series.points()) {
            if (!xScale.canShow(point.x()) || !yScale.canShow(point.y().value())) {
                flushSegment(layout.drawing(), cssClass, segment);
                continue;
            }
            double[] position = {xPosition(layout, xScale, point.x()), layout.y(point.y().value())};
            segment.add(position);
            layout.drawWhisker(position[0], point.y());
            if (hasPointMarkers) {
                markerPositions.add(position);
            }
        }
        flushSegment(layout.drawing(), cssClass, segment);
        markerPositions.forEach(
                position -> layout.drawing().point(colour, position[0], position[1]));
    }

    private static void flushSegment(
            SvgBuilder drawing, String cssClass, List<double[]> positions) {
        if (positions.size() > 1) {
            drawing.path(cssClass, positions);
        }
        positions.clear();
    }
}
