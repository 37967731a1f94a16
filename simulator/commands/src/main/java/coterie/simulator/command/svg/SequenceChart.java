package coterie.simulator.command.svg;

import coterie.simulator.consensus.ProtocolTrace;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.stream.Stream;

/**
 * A sequence diagram of a {@link ProtocolTrace}, with the text of each step beside its lanes and
 * arrows.
 */
public record SequenceChart(ProtocolTrace trace) implements Chart {
    private static final int TIME_COLUMNS = 11;
    private static final int LANE_COLUMNS = 6;
    private static final int ROW_PIXELS = 18;
    private static final int LANE_PIXELS = 56;
    private static final int MARGIN_PIXELS = 16;
    private static final int FIRST_LANE_PIXELS = 100;

    @Override
    public String title() {
        return trace.title().strip().replace('\n', ' ');
    }

    private List<String> summaryLines() {
        return trace.ending().stream()
                .map(step -> (step.from() + " " + step.text()).strip())
                .toList();
    }

    private String timeUnit() {
        return trace.steps().getFirst().millis().isEmpty() ? "" : "ms";
    }

    /** Renders the diagram as text for a terminal. */
    public String text() {
        StringBuilder names = new StringBuilder();
        trace.lanes()
                .forEach(lane ->
                        names.append(lane).repeat(' ', Math.max(1, LANE_COLUMNS - lane.length())));
        List<String> lines =
                new ArrayList<>(
                        List.of(
                                trace.title().strip(),
                                "",
                                row(timeUnit(), names.toString().strip())));
        trace.steps()
                .forEach(step ->
                        lines.add(row(step.millis(), renderLanes(step) + "  " + step.text())));
        lines.add("");
        lines.addAll(summaryLines());
        return String.join("\n", lines) + "\n";
    }

    private static String row(String time, String rest) {
        return " ".repeat(Math.max(0, TIME_COLUMNS - 2 - time.length())) + time + "  " + rest;
    }

    private String renderLanes(ProtocolTrace.Step step) {
        char[] characters =
                ("│" + " ".repeat(LANE_COLUMNS - 1))
                        .repeat(trace.lanes().size())
                        .strip()
                        .toCharArray();
        int from = LANE_COLUMNS * trace.lanes().indexOf(step.from());
        if (step.to() != null) {
            int to = LANE_COLUMNS * trace.lanes().indexOf(step.to());
            Arrays.fill(characters, Math.min(from, to) + 1, Math.max(from, to), '─');
            characters[from] = from < to ? '├' : '┤';
            characters[from < to ? to - 1 : to + 1] = step.lost() ? '×' : from < to ? '>' : '<';
        } else if (from >= 0) {
            characters[from] = '●';
        } else {
            Arrays.fill(characters, '┄');
        }
        return new String(characters);
    }

    private int laneX(String lane) {
        return FIRST_LANE_PIXELS + LANE_PIXELS * trace.lanes().indexOf(lane);
    }

    @Override
    public String svg() {
        List<String> heading = trace.title().lines().toList();
        int textX = laneX(trace.lanes().getLast()) + LANE_PIXELS / 2;
        double width =
                Math.max(
                        textX + maxWidth(trace.steps().stream().map(ProtocolTrace.Step::text)),
                        MARGIN_PIXELS
                                + maxWidth(
                                        Stream.concat(heading.stream(), summaryLines().stream())));
        int top = (heading.size() + 2) * ROW_PIXELS;
        int bottom = top + (trace.steps().size() + 1) * ROW_PIXELS;
        SvgBuilder drawing =
                new SvgBuilder(
                        (int) width + MARGIN_PIXELS,
                        bottom + (summaryLines().size() + 1) * ROW_PIXELS,
                        title());
        drawLines(drawing, heading, ROW_PIXELS / 3);
        drawing.text(
                "quiet",
                SvgBuilder.Anchor.END,
                FIRST_LANE_PIXELS - 2 * MARGIN_PIXELS,
                top,
                timeUnit());
        for (String lane : trace.lanes()) {
            drawing.text("title", SvgBuilder.Anchor.MIDDLE, laneX(lane), top, lane);
            drawing.line("grid", laneX(lane), top + 6, laneX(lane), bottom);
        }
        int y = top;
        for (ProtocolTrace.Step step : trace.steps()) {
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
                    textX,
                    y + 4,
                    step.text());
            draw(drawing, step, y);
        }
        drawLines(drawing, summaryLines(), bottom);
        return drawing.build();
    }

    private static double maxWidth(Stream<String> texts) {
        return texts.mapToDouble(SvgBuilder::textWidth).max().orElse(0);
    }

    private static void drawLines(SvgBuilder drawing, List<String> lines, int top) {
        for (int i = 0; i < lines.size(); i++) {
            drawing.text(
                    "",
                    SvgBuilder.Anchor.START,
                    MARGIN_PIXELS,
                    top + (i + 1) * ROW_PIXELS,
                    lines.get(i));
        }
    }

    private void draw(SvgBuilder drawing, ProtocolTrace.Step step, int y) {
        String receiver = step.to();
        if (receiver != null) {
            int tip = laneX(receiver);
            int arrowheadBase = tip + 7 * Integer.signum(laneX(step.from()) - tip);
            if (step.lost()) {
                drawing.line("line dashed c1", laneX(step.from()), y, arrowheadBase, y);
                drawing.text("title", SvgBuilder.Anchor.MIDDLE, arrowheadBase, y + 5, "×");
            } else {
                drawing.line("line c0", laneX(step.from()), y, tip, y);
                drawing.path(
                        "fill c0",
                        List.of(
                                new double[] {arrowheadBase, y - 5},
                                new double[] {tip, y},
                                new double[] {arrowheadBase, y + 5}));
            }
        } else if (step.from().isEmpty()) {
            drawing.line(
                    "mark", laneX(trace.lanes().getFirst()), y, laneX(trace.lanes().getLast()), y);
        } else {
            drawing.point(4, laneX(step.from()), y);
        }
    }
}
