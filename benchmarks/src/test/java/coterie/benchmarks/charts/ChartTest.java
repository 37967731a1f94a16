package coterie.benchmarks.charts;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.io.StringReader;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Collections;
import java.util.List;
import java.util.Locale;
import java.util.stream.IntStream;
import javax.xml.parsers.DocumentBuilderFactory;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.api.parallel.Isolated;
import org.w3c.dom.Document;
import org.xml.sax.InputSource;

@Isolated("sets the default locale")
@Tag("ci")
class ChartTest {

    @TempDir private Path directory;

    private static final Point GAP = new Point(3, Double.NaN);

    private static LineChart lineChart(List<Series> series) {
        return new LineChart(
                "p99 at <each> rate & more",
                Axis.linear("requests per second"),
                Axis.logarithmic("ms"),
                series,
                List.of(new AxisMarker(4, "overload")));
    }

    @Test
    void svgIsWellFormedWhenTextHasXmlSpecialCharacters() throws Exception {
        Chart chart =
                lineChart(List.of(new Series("a & b", List.of(new Point(1, 1), new Point(2, 9)))));

        Document document = document(chart);

        assertThat(document.getElementsByTagName("title").item(0).getTextContent())
                .isEqualTo("p99 at <each> rate & more");
    }

    @Test
    void writeCreatesDirectoryAndReplacesFile() throws Exception {
        Chart chart = lineChart(List.of());
        Path file = directory.resolve("deep/chart.svg");

        chart.write(file);
        chart.write(file);

        assertThat(Files.readString(file)).isEqualTo(chart.svg());
    }

    @Test
    void svgDoesNotDependOnDefaultLocale() {
        Chart chart =
                lineChart(
                        List.of(new Series("p99", List.of(new Point(1.5, 1), new Point(2, 9.5)))));
        String svg = chart.svg();
        Locale originalLocale = Locale.getDefault();
        try {
            Locale.setDefault(Locale.GERMANY);
            assertThat(chart.svg()).isEqualTo(svg);
        } finally {
            Locale.setDefault(originalLocale);
        }
    }

    @Test
    void missingValueLeavesGapInLine() throws Exception {
        List<Point> points =
                List.of(new Point(1, 1), new Point(2, 2), GAP, new Point(4, 1), new Point(5, 2));

        assertThat(count(lineChart(List.of(new Series("p99", points))), "polyline")).isEqualTo(2);
    }

    @Test
    void dashedLineHasColourOfPrecedingLine() {
        List<Point> points = List.of(new Point(1, 1), new Point(2, 2));

        String svg =
                lineChart(
                                List.of(
                                        new Series("measured", points),
                                        new Series("predicted", points, true),
                                        new Series("another", points)))
                        .svg();

        assertThat(svg)
                .contains("<polyline class=\"line c0\"")
                .contains("<polyline class=\"line dashed c0\"")
                .contains("<polyline class=\"line c1\"")
                .doesNotContain("class=\"line c2\"");
    }

    @Test
    void valueWithSpreadHasErrorBar() {
        Series series = new Series("p99", List.of(new Point(1, new MeasuredValue(5, 4, 7))));

        assertThat(lineChart(List.of(series)).svg()).contains("class=\"whisker\"");
    }

    @Test
    void lineChartRejectsMoreLinesThanColours() {
        assertThat(lineChart(series(LineChart.MAX_SOLID_LINES)).svg()).contains("line c7");
        assertThatThrownBy(() -> lineChart(series(LineChart.MAX_SOLID_LINES + 1)))
                .isInstanceOf(IllegalArgumentException.class)
                .hasMessageContaining("at most 8");
    }

    @Test
    void barHeightIsProportionalToValue() throws Exception {
        BarChart chart =
                barChart(
                        List.of(
                                new BarSeries(
                                        "reads",
                                        List.of(MeasuredValue.of(100), MeasuredValue.of(50)))));

        Document document = document(chart);
        var rectangles = document.getElementsByTagName("rect");
        List<Double> heights =
                IntStream.range(0, rectangles.getLength())
                        .mapToObj(rectangles::item)
                        .map(node -> node.getAttributes())
                        .filter(attributes ->
                                attributes.getNamedItem("class").getNodeValue().equals("fill c0"))
                        .map(attributes ->
                                Double.valueOf(attributes.getNamedItem("height").getNodeValue()))
                        .filter(height -> height != 12) // skip the legend's swatch
                        .toList();

        assertThat(heights).hasSize(2);
        assertThat(heights.getFirst()).isGreaterThan(200).isEqualTo(2 * heights.getLast());
    }

    @Test
    void missingBarIsDrawnAsDash() {
        BarSeries reads =
                new BarSeries("reads", List.of(MeasuredValue.of(Double.NaN), MeasuredValue.of(50)));

        assertThat(barChart(List.of(reads)).svg()).contains(">–</text>");
    }

    @Test
    void barChartRejectsIncompleteSeriesAndMoreSeriesThanColours() {
        BarSeries full = new BarSeries("reads", List.of(MeasuredValue.of(1), MeasuredValue.of(2)));
        BarSeries tooFew = new BarSeries("writes", List.of(MeasuredValue.of(1)));

        assertThat(barChart(Collections.nCopies(BarChart.MAX_BARS, full)).svg()).contains("c7");
        assertThatThrownBy(() -> barChart(List.of(tooFew)))
                .hasMessageContaining("'writes' for 2 groups");
        assertThatThrownBy(() -> barChart(Collections.nCopies(BarChart.MAX_BARS + 1, full)))
                .hasMessageContaining("at most 8");
    }

    private static BarChart barChart(List<BarSeries> bars) {
        return new BarChart(
                "throughput",
                "operations per second",
                "N,R,W",
                List.of("3,1,1", "3,2,2\nW+R>N"),
                bars);
    }

    private static List<Series> series(int count) {
        return IntStream.range(0, count)
                .mapToObj(
                        i -> new Series("line " + i, List.of(new Point(1, 1), new Point(2, 2 + i))))
                .toList();
    }

    private static int count(Chart chart, String element) throws Exception {
        return document(chart).getElementsByTagName(element).getLength();
    }

    private static Document document(Chart chart) throws Exception {
        return DocumentBuilderFactory.newInstance()
                .newDocumentBuilder()
                .parse(new InputSource(new StringReader(chart.svg())));
    }
}
