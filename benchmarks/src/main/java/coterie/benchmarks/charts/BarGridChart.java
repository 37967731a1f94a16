package coterie.benchmarks.charts;

import coterie.simulator.command.svg.Chart;
import coterie.simulator.command.svg.SvgBuilder;
import coterie.simulator.command.svg.SvgBuilder.Anchor;
import java.util.List;
import java.util.stream.IntStream;

/**
 * A table of horizontal bars, whose columns repeat in each panel. Bars of one unit share a scale.
 *
 * @param notes the lines below the title
 */
public record BarGridChart(
        String title,
        List<String> notes,
        List<RowLabel> rows,
        List<String> columns,
        List<Panel> panels,
        Style style)
        implements Chart {

    private static final int MARGIN = 16;
    private static final int LINE_HEIGHT = 20;
    private static final int MIN_WIDTH = 520;

    /**
     * The widths of the row labels and of the longest bar, in pixels.
     *
     * @param gap the space between the longest bar and the next column, which includes its text
     * @param colours each column's index into the palette
     */
    public record Style(int labelWidth, int barWidth, int gap, List<Integer> colours) {}

    /** The name of a row. Consecutive rows of the same group share a heading. */
    public record RowLabel(String group, String name) {}

    /** A panel has a list of bars for each column, with one bar for each row. */
    public record Panel(String title, List<List<Bar>> columns) {}

    public record Bar(MeasuredValue measurement, String unit, String text) {
        private double maxValue() {
            return measurement.hasSpread()
                    ? Math.max(measurement.value(), measurement.high())
                    : measurement.value();
        }
    }

    @Override
    public String svg() {
        int top = MARGIN + LINE_HEIGHT * (notes.size() + 3);
        int groups = (int) IntStream.range(0, rows.size()).filter(this::startsGroup).count();
        int width = Math.max(MIN_WIDTH, columnX(panels.size(), 0));
        int height = top + LINE_HEIGHT * rows.size() + (LINE_HEIGHT + 8) * groups + MARGIN;
        SvgBuilder svg = new SvgBuilder(width, height, title);
        svg.text("title", Anchor.START, MARGIN, MARGIN + 12, title);
        for (int i = 0; i < notes.size(); i++) {
            svg.text("quiet", Anchor.START, MARGIN, MARGIN + 32 + 16 * i, notes.get(i));
        }
        for (int panel = 0; panel < panels.size(); panel++) {
            int x = columnX(panel, 0);
            svg.text("", Anchor.START, x, top - LINE_HEIGHT, panels.get(panel).title());
            svg.line("axis", x, top - 14, columnX(panel, columns.size()), top - 14);
            for (int column = 0; column < columns.size(); column++) {
                svg.text("quiet", Anchor.START, columnX(panel, column), top, columns.get(column));
            }
        }
        int y = top;
        for (int row = 0; row < rows.size(); row++) {
            if (startsGroup(row)) {
                svg.line("grid", MARGIN, y + 10, width - MARGIN, y + 10);
                y += LINE_HEIGHT + 8;
                svg.text("quiet", Anchor.START, MARGIN, y, rows.get(row).group());
            }
            y += LINE_HEIGHT;
            svg.text("", Anchor.START, MARGIN + 10, y, rows.get(row).name());
            for (int panel = 0; panel < panels.size(); panel++) {
                for (int column = 0; column < columns.size(); column++) {
                    draw(
                            svg,
                            panels.get(panel).columns().get(column).get(row),
                            style.colours().get(column),
                            columnX(panel, column),
                            y);
                }
            }
        }
        return svg.build();
    }

    private boolean startsGroup(int row) {
        return row == 0 || !rows.get(row).group().equals(rows.get(row - 1).group());
    }

    private int columnX(int panel, int column) {
        int columnWidth = style.barWidth() + style.gap();
        return MARGIN
                + style.labelWidth()
                + panel * (columns.size() * columnWidth + MARGIN)
                + column * columnWidth;
    }

    private void draw(SvgBuilder svg, Bar bar, int colour, double x, double y) {
        MeasuredValue measurement = bar.measurement();
        if (Double.isNaN(measurement.value()) || measurement.value() <= 0) {
            svg.text("quiet", Anchor.START, x, y, bar.text());
            return;
        }
        double scale = style.barWidth() / maxValue(bar.unit());
        double end = x + scale * bar.maxValue();
        svg.rectangle("fill c" + colour, x, y - 11, Math.max(1, scale * measurement.value()), 14);
        if (measurement.hasSpread()) {
            svg.line("whisker", x + scale * measurement.low(), y - 4, end, y - 4);
            svg.line("whisker", end, y - 7, end, y - 1);
        }
        svg.text("", Anchor.START, end + 4, y, bar.text());
    }

    private double maxValue(String unit) {
        return panels.stream()
                .flatMap(panel -> panel.columns().stream())
                .flatMap(List::stream)
                .filter(bar -> bar.unit().equals(unit))
                .mapToDouble(Bar::maxValue)
                .filter(Double::isFinite)
                .max()
                .orElseThrow();
    }
}
