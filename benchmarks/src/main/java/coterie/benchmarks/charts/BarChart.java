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
 * @param y the quantity and its unit
 * @param x the variable that distinguishes the groups
 * @param groups the group labels, of at most two lines each
 * @param bars at most {@value #MAX_BARS}, each with one reading for each group
 */
public record BarChart(String title, String y, String x, List<String> groups, List<BarSeries> bars)
        implements Chart {

    /** As many colours as a reader can tell apart. */
    public static final int MAX_BARS = SvgBuilder.COLOURS;

    /** How much of a group's room its bars take. */
    private static final double BARS_SHARE = .76;

    private static final double WIDEST_BAR = 48;

    /** Lists that the caller may change afterwards. */
    public BarChart {
        groups = List.copyOf(groups);
        bars = List.copyOf(bars);
        if (bars.size() > MAX_BARS) {
            throw new IllegalArgumentException(
                    bars.size() + " bars: a group has at most " + MAX_BARS);
        }
        for (BarSeries one : bars) {
            if (one.readings().size() != groups.size()) {
                throw new IllegalArgumentException(
                        String.format(
                                Locale.ROOT,
                                "%d bars '%s' for %d groups",
                                one.readings().size(),
                                one.label(),
                                groups.size()));
            }
        }
    }

    @Override
    public String svg() {
        List<ChartLayout.Entry> legend = new ArrayList<>();
        for (int i = 0; i < bars.size(); i++) {
            legend.add(new ChartLayout.Entry(i, Swatch.BAR, bars.get(i).label()));
        }
        Scale up =
                Scale.linear(
                        ChartLayout.reach(
                                bars.stream().flatMap(one -> one.readings().stream()).toList()));
        ChartLayout frame = new ChartLayout(title, legend, y, up);
        double room = (frame.right() - frame.left()) / Math.max(1, groups.size());
        double width = Math.min(WIDEST_BAR, BARS_SHARE * room / Math.max(1, bars.size()));
        for (int group = 0; group < groups.size(); group++) {
            double middle = frame.left() + (group + .5) * room;
            String[] lines = groups.get(group).split("\n", 2);
            for (int line = 0; line < lines.length; line++) {
                frame.drawing()
                        .text(
                                line == 0 ? "" : "quiet",
                                Anchor.MIDDLE,
                                middle,
                                frame.bottom() + 15 + 14 * line,
                                lines[line]);
            }
            for (int bar = 0; bar < bars.size(); bar++) {
                double x = middle + (bar - bars.size() / 2.0) * width;
                draw(frame, bar, x, width, bars.get(bar).readings().get(group));
            }
        }
        frame.footing(x);
        return frame.drawing().finished();
    }

    private static void draw(
            ChartLayout frame, int colour, double x, double width, MeasuredValue reading) {
        if (!Double.isFinite(reading.value())) {
            frame.drawing().text("quiet", Anchor.MIDDLE, x + width / 2, frame.bottom() - 4, "–");
            return;
        }
        double top = frame.y(reading.value());
        frame.drawing().rectangle("fill c" + colour, x, top, width - 1, frame.bottom() - top);
        frame.whisker(x + width / 2, reading);
    }
}
