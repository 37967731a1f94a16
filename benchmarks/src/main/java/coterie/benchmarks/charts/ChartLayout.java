package coterie.benchmarks.charts;

import coterie.benchmarks.charts.SvgBuilder.Anchor;
import java.util.ArrayList;
import java.util.List;

/**
 * The layout that line and bar charts share: title, legend and y axis. The legend and the axis
 * labels take the space that they need, and the plot gets the rest.
 */
final class ChartLayout {
    private static final int WIDTH = 800;
    private static final int HEIGHT = 440;
    private static final double MARGIN = 16;
    private static final double BOTTOM_MARGIN = 58;
    private static final double TITLE_HEIGHT = 40;
    private static final double ROW_HEIGHT = 20;
    private static final double SWATCH_WIDTH = 26;
    private static final double LEGEND_GAP = 20;

    private final SvgBuilder drawing;
    private final Scale yScale;
    private final double left;
    private final double top;

    /**
     * A symbol and its label in the legend.
     *
     * @param colour an index into the palette
     */
    record LegendEntry(int colour, Swatch kind, String label) {}

    /** The symbol beside a label in the legend. */
    enum Swatch {
        LINE,
        DASHED,
        BAR
    }

    /**
     * Draws the title, legend, y axis and horizontal grid lines. The caller draws the x axis and
     * the data.
     */
    ChartLayout(String title, List<LegendEntry> legend, String yLabel, Scale yScale) {
        drawing = new SvgBuilder(WIDTH, HEIGHT, title);
        this.yScale = yScale;
        double maxTickWidth =
                yScale.ticks().stream()
                        .mapToDouble(tick -> SvgBuilder.textWidth(Scale.formatTick(tick)))
                        .max()
                        .orElse(0);
        left = MARGIN + ROW_HEIGHT + maxTickWidth + 8;
        drawing.text("title", Anchor.START, MARGIN, 26, title);
        top = drawLegend(legend) + 14;
        drawing.verticalText("quiet", MARGIN + 8, (top + bottom()) / 2, yLabel);
        for (double tick : yScale.ticks()) {
            drawing.line("grid", left, y(tick), right(), y(tick));
            drawing.text("quiet", Anchor.END, left - 8, y(tick) + 4, Scale.formatTick(tick));
        }
    }

    /** Returns the y coordinate of the legend's bottom edge. */
    private double drawLegend(List<LegendEntry> legend) {
        double x = MARGIN;
        double middle = TITLE_HEIGHT + ROW_HEIGHT / 2;
        for (LegendEntry entry : legend) {
            double width = SWATCH_WIDTH + SvgBuilder.textWidth(entry.label());
            if (x > MARGIN && x + width > WIDTH - MARGIN) {
                x = MARGIN;
                middle += ROW_HEIGHT;
            }
            switch (entry.kind()) {
                case LINE -> {
                    drawing.line("line c" + entry.colour(), x, middle, x + 20, middle);
                    drawing.point(entry.colour(), x + 10, middle);
                }
                case DASHED ->
                        drawing.line("line dashed c" + entry.colour(), x, middle, x + 20, middle);
                case BAR -> drawing.rectangle("fill c" + entry.colour(), x + 4, middle - 6, 12, 12);
            }
            drawing.text("", Anchor.START, x + SWATCH_WIDTH, middle + 4, entry.label());
            x += width + LEGEND_GAP;
        }
        return middle + ROW_HEIGHT / 2;
    }

    SvgBuilder drawing() {
        return drawing;
    }

    double left() {
        return left;
    }

    double right() {
        return WIDTH - 2.5 * MARGIN; // the last tick label overhangs the plot
    }

    double top() {
        return top;
    }

    double bottom() {
        return HEIGHT - BOTTOM_MARGIN;
    }

    /** Returns the y coordinate of a value, in pixels from the top of the image. */
    double y(double value) {
        return bottom() - yScale.fractionOf(value) * (bottom() - top);
    }

    void drawXAxis(String label) {
        drawing.line("axis", left, bottom(), right(), bottom());
        drawing.text("quiet", Anchor.MIDDLE, (left + right()) / 2, HEIGHT - 12, label);
    }

    /** Draws an error bar from the minimum to the maximum of the runs. */
    void drawWhisker(double x, MeasuredValue measurement) {
        if (measurement.hasSpread()) {
            double low = y(measurement.low());
            double high = y(measurement.high());
            drawing.line("whisker", x, low, x, high);
            drawing.line("whisker", x - 3, low, x + 3, low);
            drawing.line("whisker", x - 3, high, x + 3, high);
        }
    }

    /** Returns all values that the axis must cover, including the ends of the error bars. */
    static double[] axisValues(List<MeasuredValue> measurements) {
        List<Double> values = new ArrayList<>();
        for (MeasuredValue measurement : measurements) {
            values.add(measurement.value());
            if (measurement.hasSpread()) {
                values.add(measurement.low());
                values.add(measurement.high());
            }
        }
        return values.stream().mapToDouble(Double::doubleValue).toArray();
    }
}
