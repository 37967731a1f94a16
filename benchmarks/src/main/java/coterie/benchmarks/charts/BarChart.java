package coterie.benchmarks.charts;

import coterie.benchmarks.charts.ChartLayout.Swatch;
import coterie.benchmarks.charts.SvgBuilder.Anchor;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;

/**
 * A grouped bar chart in which each bar shows the spread of its runs. The axis is linear and starts
 * at 0, so bar lengths are proportional to values. A missing value is shown as –.
 *
 * @param title the chart's title
 * @param yLabel the quantity and its unit
 * @param xLabel the variable that distinguishes the groups
 * @param groups the group labels, of at most two lines each
 * @param bars at most {@value #MAX_BARS} series, each with one value for each group
 */
public record BarChart(
        String title, String yLabel, String xLabel, List<String> groups, List<BarSeries> bars)
        implements Chart {

    /** Limited by the number of distinguishable colours. */
    public static final int MAX_BARS = SvgBuilder.COLOUR_COUNT;

    /** The fraction of a group's width that its bars fill. */
    private static final double BARS_WIDTH_FRACTION = .76;

    private static final double MAX_BAR_WIDTH = 48;

    /** Copies and validates the lists. */
    public BarChart {
        groups = List.copyOf(groups);
        bars = List.copyOf(bars);
        if (bars.size() > MAX_BARS) {
            throw new IllegalArgumentException(
                    bars.size() + " bars: a group has at most " + MAX_BARS);
        }
        for (BarSeries series : bars) {
            if (series.values().size() != groups.size()) {
                throw new IllegalArgumentException(
                        String.format(
                                Locale.ROOT,
                                "%d values in series '%s' for %d groups",
                                series.values().size(),
                                series.label(),
                                groups.size()));
            }
        }
    }

    @Override
    public String svg() {
        List<ChartLayout.LegendEntry> legend = new ArrayList<>();
        for (int i = 0; i < bars.size(); i++) {
            legend.add(new ChartLayout.LegendEntry(i, Swatch.BAR, bars.get(i).label()));
        }
        Scale yScale =
                Scale.linear(
                        ChartLayout.axisValues(
                                bars.stream()
                                        .flatMap(series -> series.values().stream())
                                        .toList()));
        ChartLayout layout = new ChartLayout(title, legend, yLabel, yScale);
        double groupWidth = (layout.right() - layout.left()) / Math.max(1, groups.size());
        double width =
                Math.min(
                        MAX_BAR_WIDTH, BARS_WIDTH_FRACTION * groupWidth / Math.max(1, bars.size()));
        for (int group = 0; group < groups.size(); group++) {
            double middle = layout.left() + (group + .5) * groupWidth;
            String[] lines = groups.get(group).split("\n", 2);
            for (int line = 0; line < lines.length; line++) {
                layout.drawing()
                        .text(
                                line == 0 ? "" : "quiet",
                                Anchor.MIDDLE,
                                middle,
                                layout.bottom() + 15 + 14 * line,
                                lines[line]);
            }
            for (int bar = 0; bar < bars.size(); bar++) {
                double x = middle + (bar - bars.size() / 2.0) * width;
                draw(layout, bar, x, width, bars.get(bar).values().get(group));
            }
        }
        layout.drawXAxis(xLabel);
        return layout.drawing().build();
    }

    private static void draw(
            ChartLayout layout, int colour, double x, double width, MeasuredValue measurement) {
        if (!Double.isFinite(measurement.value())) {
            layout.drawing().text("quiet", Anchor.MIDDLE, x + width / 2, layout.bottom() - 4, "–");
            return;
        }
        double top = layout.y(measurement.value());
        layout.drawing().rectangle("fill c" + colour, x, top, width - 1, layout.bottom() - top);
        layout.drawWhisker(x + width / 2, measurement);
    }
}
