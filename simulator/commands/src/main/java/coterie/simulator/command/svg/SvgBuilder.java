package coterie.simulator.command.svg;

import java.util.List;
import java.util.Locale;
import java.util.stream.Collectors;

/**
 * Builds an SVG document. Shapes are positioned in pixels from the upper left corner, and styled by
 * the classes of its style sheet. The class {@code quiet} is for muted text, and {@code back} for
 * the background.
 */
public final class SvgBuilder {

    /*
     * The palette is based on Okabe and Ito's, which is safe for colour-blind readers. Some colours
     * are lighter in dark mode. A chart has its own background, because the theme of the
     * surrounding page may differ from the reader's preferred colour scheme.
     */
    private static final String STYLE =
            """
            <style>
            text { font: 12px 'Segoe UI', Helvetica, Arial, 'DejaVu Sans', sans-serif; fill: #24292f }
            .title { font-size: 15px; font-weight: 600 }
            .quiet { fill: #57606a }
            .back { fill: #ffffff }
            .grid { stroke: #d8dee4 }
            .axis, .whisker, .mark { stroke: #57606a; fill: none }
            .mark, .dashed { stroke-dasharray: 6 4 }
            .line { fill: none; stroke: currentColor; stroke-width: 2 }
            .fill { fill: currentColor }
            .c0 { color: #0072b2 } .c1 { color: #d55e00 } .c2 { color: #009e73 } .c3 { color: #cc79a7 }
            .c4 { color: #b07d00 } .c5 { color: #56b4e9 } .c6 { color: #7656b0 } .c7 { color: #6e7781 }
            @media (prefers-color-scheme: dark) {
            text { fill: #e6edf3 }
            .quiet { fill: #9ea7b3 }
            .back { fill: #161b22 }
            .grid { stroke: #30363d }
            .axis, .mark { stroke: #9ea7b3 }
            .whisker { stroke: #d0d7de }
            .c0 { color: #4aa3df } .c1 { color: #f0803c } .c2 { color: #2fc99a } .c4 { color: #e6b450 }
            .c5 { color: #8fd0f5 } .c6 { color: #a98fe0 } .c7 { color: #9ea7b3 }
            }
            </style>
            """;

    /** The alignment of a text relative to its position. */
    public enum Anchor {
        START,
        MIDDLE,
        END
    }

    private final StringBuilder out = new StringBuilder();

    /**
     * @param title the text for screen readers
     */
    public SvgBuilder(int width, int height, String title) {
        out.append(
                String.format(
                        Locale.ROOT,
                        """
                        <svg xmlns="http://www.w3.org/2000/svg" role="img" width="%d" height="%d" viewBox="0 0 %d %d">
                        <title>%s</title>
                        """,
                        width,
                        height,
                        width,
                        height,
                        escaped(title)));
        out.append(STYLE);
        out.append(
                String.format(
                        Locale.ROOT,
                        "<rect class=\"back\" width=\"%d\" height=\"%d\" rx=\"6\"/>\n",
                        width,
                        height));
    }

    /** Estimates the width of a text in pixels. The actual width depends on the viewer's font. */
    static double textWidth(String text) {
        return 6.7 * text.length();
    }

    public void line(String cssClass, double x1, double y1, double x2, double y2) {
        add(
                String.format(
                        Locale.ROOT,
                        "<line class=\"%s\" x1=\"%.1f\" y1=\"%.1f\" x2=\"%.1f\" y2=\"%.1f\"/>",
                        cssClass,
                        x1,
                        y1,
                        x2,
                        y2));
    }

    public void rectangle(String cssClass, double x, double y, double width, double height) {
        add(
                String.format(
                        Locale.ROOT,
                        "<rect class=\"%s\" x=\"%.1f\" y=\"%.1f\" width=\"%.1f\" height=\"%.1f\"/>",
                        cssClass,
                        x,
                        y,
                        width,
                        height));
    }

    /**
     * Draws a polyline.
     *
     * @param points pairs of x and y
     */
    void path(String cssClass, List<double[]> points) {
        add(
                String.format(
                        Locale.ROOT,
                        "<polyline class=\"%s\" points=\"%s\"/>",
                        cssClass,
                        points.stream()
                                .map(point ->
                                        String.format(Locale.ROOT, "%.1f,%.1f", point[0], point[1]))
                                .collect(Collectors.joining(" "))));
    }

    /**
     * Draws a point marker. Its shape depends on its colour, so that colour-blind readers can tell
     * series apart.
     */
    void point(int colour, double x, double y) {
        String shape =
                switch (colour % 4) {
                    case 0 -> "M-4,0 a4,4 0 1,0 8,0 a4,4 0 1,0 -8,0 Z";
                    case 1 -> "M-3.6,-3.6 H3.6 V3.6 H-3.6 Z";
                    case 2 -> "M0,-5 L4.6,3.4 H-4.6 Z";
                    default -> "M0,-5 L5,0 L0,5 L-5,0 Z";
                };
        add(
                String.format(
                        Locale.ROOT,
                        "<path class=\"fill c%d\" transform=\"translate(%.1f,%.1f)\" d=\"%s\"/>",
                        colour,
                        x,
                        y,
                        shape));
    }

    public void text(String cssClass, Anchor anchor, double x, double y, String text) {
        add(
                String.format(
                        Locale.ROOT,
                        "<text class=\"%s\" text-anchor=\"%s\" x=\"%.1f\" y=\"%.1f\">%s</text>",
                        cssClass,
                        anchor.name().toLowerCase(Locale.ROOT),
                        x,
                        y,
                        escaped(text)));
    }

    public String build() {
        return out + "</svg>\n";
    }

    private void add(String element) {
        out.append(element).append('\n');
    }

    private static String escaped(String text) {
        return text.replace("&", "&amp;")
                .replace("<", "&lt;")
                .replace(">", "&gt;")
                .replace("\"", "&quot;");
    }
}
