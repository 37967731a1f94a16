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
     * One line of the legend.
     *
     * @param colour of its swatch
     * @param kind of its swatch
     * @param label beside it
     */
    record LegendEntry(int colour, Swatch kind, String label) {}

    /** The symbol beside a label in the legend. */
    enum Swatch {
        LINE,
        DASHED,
        BAR
    }

    /** Draws all but what is below the plot and within it. */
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

    /** Returns where it ends. */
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
        return WIDTH - 2.5 * MARGIN; // half of a number stands beyond
    }

    double top() {
        return top;
    }

    double bottom() {
        return HEIGHT - BOTTOM_MARGIN;
    }

    /** Where a value stands, from the top of the picture. */
    double y(double value) {
        return bottom() - yScale.fractionOf(value) * (bottom() - top);
    }

    /** The line below the plot, and what it measures. */
    void drawXAxis(String label) {
        drawing.line("axis", left, bottom(), right(), bottom());
        drawing.text("quiet", Anchor.MIDDLE, (left + right()) / 2, HEIGHT - 12, label);
    }

    /** From the least of the runs to the greatest. */
    void drawWhisker(double x, MeasuredValue measurement) {
        if (measurement.hasSpread()) {
            double low = y(measurement.low());
            double high = y(measurement.high());
            drawing.line("whisker", x, low, x, high);
            drawing.line("whisker", x - 3, low, x + 3, low);
            drawing.line("whisker", x - 3, high, x + 3, high);
        }
    }

    /** All that an axis must reach. */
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
