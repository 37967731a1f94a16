package coterie.benchmarks.charts;

import static org.assertj.core.api.Assertions.assertThat;

import coterie.simulator.command.svg.Chart;
import java.io.StringReader;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Collections;
import java.util.List;
import java.util.Locale;
import java.util.stream.Stream;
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

    private static Chart chart(MeasuredValue... values) {
        List<BarGridChart.Bar> bars =
                Stream.of(values).map(value -> new BarGridChart.Bar(value, "ms", "text")).toList();
        return new BarGridChart(
                "p99 at <each> rate & more",
                List.of("a & b"),
                Collections.nCopies(values.length, new BarGridChart.RowLabel("group", "row")),
                List.of("p99"),
                List.of(new BarGridChart.Panel("panel", List.of(bars))),
                new BarGridChart.Style(100, 200, 30, List.of(0)));
    }

    @Test
    void svgIsWellFormedWhenTextHasXmlSpecialCharacters() throws Exception {
        Chart chart = chart(MeasuredValue.of(1));

        Document document = document(chart);

        assertThat(document.getElementsByTagName("title").item(0).getTextContent())
                .isEqualTo("p99 at <each> rate & more");
    }

    @Test
    void writeCreatesDirectoryAndReplacesFile() throws Exception {
        Chart chart = chart(MeasuredValue.of(1));
        Path file = directory.resolve("deep/chart.svg");

        chart.write(file);
        chart.write(file);

        assertThat(Files.readString(file)).isEqualTo(chart.svg());
    }

    @Test
    void svgDoesNotDependOnDefaultLocale() {
        Chart chart = chart(MeasuredValue.of(1.5), MeasuredValue.of(9.5));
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
    void valueWithSpreadHasErrorBar() {
        assertThat(chart(new MeasuredValue(5, 4, 7)).svg()).contains("class=\"whisker\"");
    }

    @Test
    void barLengthIsProportionalToValue() {
        assertThat(chart(MeasuredValue.of(100), MeasuredValue.of(50)).svg())
                .containsSubsequence("width=\"200.0\"", "width=\"100.0\"");
    }

    @Test
    void missingValueHasItsTextButNoBar() {
        assertThat(chart(MeasuredValue.of(Double.NaN)).svg())
                .contains(">text</text>")
                .doesNotContain("class=\"fill c0\"");
    }

    private static Document document(Chart chart) throws Exception {
        return DocumentBuilderFactory.newInstance()
                .newDocumentBuilder()
                .parse(new InputSource(new StringReader(chart.svg())));
    }
}
