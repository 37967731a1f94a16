package coterie.benchmarks.charts;

import coterie.simulator.consensus.ProtocolTrace;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.stream.Stream;

/**
 * A sequence diagram of a {@link ProtocolTrace}, with the text of each step beside its lanes and
 * arrows.
 */
public record SequenceChart(ProtocolTrace play) implements Chart {
    private static final int TIME_COLUMNS = 11;
    private static final int LANE_COLUMNS = 6;
    private static final int ROW_PIXELS = 18;
    private static final int LANE_PIXELS = 56;
    private static final int MARGIN_PIXELS = 16;
    private static final int FIRST_LANE_PIXELS = 100;

    @Override
    public String title() {
        return play.title().strip().replace('\n', ' ');
    }

    private List<String> ending() {
        return play.ending().stream()
                .map(step -> (step.from() + " " + step.text()).strip())
                .toList();
    }

    private String unit() {
        return play.steps().getFirst().millis().isEmpty() ? "" : "ms";
    }

    /** For a terminal. */
    public String text() {
        StringBuilder names = new StringBuilder();
        play.lanes()
                .forEach(lane ->
                        names.append(lane).repeat(' ', Math.max(1, LANE_COLUMNS - lane.length())));
        List<String> lines =
                new ArrayList<>(
                        List.of(play.title().strip(), "", row(unit(), names.toString().strip())));
        play.steps()
                .forEach(step -> lines.add(row(step.millis(), lanes(step) + "  " + step.text())));
        lines.add("");
        lines.addAll(ending());
        return String.join("\n", lines) + "\n";
    }

    private static String row(String time, String rest) {
        return " ".repeat(Math.max(0, TIME_COLUMNS - 2 - time.length())) + time + "  " + rest;
    }

    private String lanes(ProtocolTrace.Step step) {
        char[] cells =
                ("│" + " ".repeat(LANE_COLUMNS - 1))
                        .repeat(play.lanes().size())
                        .strip()
                        .toCharArray();
        int from = LANE_COLUMNS * play.lanes().indexOf(step.from());
        if (step.to() != null) {
            int to = LANE_COLUMNS * play.lanes().indexOf(step.to());
            Arrays.fill(cells, Math.min(from, to) + 1, Math.max(from, to), '─');
            cells[from] = from < to ? '├' : '┤';
            cells[from < to ? to - 1 : to + 1] = step.lost() ? '×' : from < to ? '>' : '<';
        } else if (from >= 0) {
            cells[from] = '●';
        } else {
            Arrays.fill(cells, '┄');
        }
        return new String(cells);
    }

    private int x(String lane) {
        return FIRST_LANE_PIXELS + LANE_PIXELS * play.lanes().indexOf(lane);
    }

    @Override
    public String svg() {
        List<String> heading = play.title().lines().toList();
        int words = x(play.lanes().getLast()) + LANE_PIXELS / 2;
        double width =
                Math.max(
                        words + widest(play.steps().stream().map(ProtocolTrace.Step::text)),
                        MARGIN_PIXELS + widest(Stream.concat(heading.stream(), ending().stream())));
        int top = (heading.size() + 2) * ROW_PIXELS;
        int bottom = top + (play.steps().size() + 1) * ROW_PIXELS;
        SvgBuilder drawing =
                new SvgBuilder(
                        (int) width + MARGIN_PIXELS,
                        bottom + (ending().size() + 1) * ROW_PIXELS,
                        title());
        write(drawing, heading, ROW_PIXELS / 3);
        drawing.text(
                "quiet", SvgBuilder.Anchor.END, FIRST_LANE_PIXELS - 2 * MARGIN_PIXELS, top, unit());
        for (String lane : play.lanes()) {
            drawing.text("title", SvgBuilder.Anchor.MIDDLE, x(lane), top, lane);
            drawing.line("grid", x(lane), top + 6, x(lane), bottom);
        }
        int y = top;
        for (ProtocolTrace.Step step : play.steps()) {
            y += ROW_PIXELS;
            drawing.text(
                    "quiet",
                    SvgBuilder.Anchor.END,
                    FIRST_LANE_PIXELS - 2 * MARGIN_PIXELS,
                    y + 4,
                    step.millis());
            drawing.text(
                    step.to() == null ? "quiet" : "",
                    SvgBuilder.Anchor.START,
                    words,
                    y + 4,
                    step.text());
            draw(drawing, step, y);
        }
        write(drawing, ending(), bottom);
        return drawing.finished();
    }

    private static double widest(Stream<String> texts) {
        return texts.mapToDouble(SvgBuilder::width).max().orElse(0);
    }

    private static void write(SvgBuilder drawing, List<String> lines, int below) {
        for (int i = 0; i < lines.size(); i++) {
            drawing.text(
                    "",
                    SvgBuilder.Anchor.START,
                    MARGIN_PIXELS,
                    below + (i + 1) * ROW_PIXELS,
                    lines.get(i));
        }
    }

    private void draw(SvgBuilder drawing, ProtocolTrace.Step step, int y) {
        String receiver = step.to();
        if (receiver != null) {
            int tip = x(receiver);
            int back = tip + 7 * Integer.signum(x(step.from()) - tip);
            if (step.lost()) {
                drawing.line("line dashed c1", x(step.from()), y, back, y);
                drawing.text("title", SvgBuilder.Anchor.MIDDLE, back, y + 5, "×");
            } else {
                drawing.line("line c0", x(step.from()), y, tip, y);
                drawing.path(
                        "fill c0",
                        List.of(
                                new double[] {back, y - 5},
                                new double[] {tip, y},
                                new double[] {back, y + 5}));
            }
        } else if (step.from().isEmpty()) {
            drawing.line("mark", x(play.lanes().getFirst()), y, x(play.lanes().getLast()), y);
        } else {
            drawing.point(4, x(step.from()), y);
        }
    }
}
