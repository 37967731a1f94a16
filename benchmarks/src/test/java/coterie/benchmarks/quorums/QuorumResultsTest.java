package coterie.benchmarks.quorums;

import static org.assertj.core.api.Assertions.assertThat;

import coterie.benchmarks.charts.MeasuredValue;
import coterie.benchmarks.harness.CommandRunner;
import java.io.IOException;
import java.io.PrintWriter;
import java.io.StringWriter;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import org.HdrHistogram.Histogram;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

@Tag("ci")
class QuorumResultsTest {

    private static final QuorumSetting READ_ONE_WRITE_ONE = new QuorumSetting(3, 1, 1);
    private static final QuorumSetting WRITE_ALL = new QuorumSetting(3, 1, 3);

    @Test
    void throughputExcludesFailedRequests() {
        QuorumResults results = results(writeRun(1000, 250, 750), writeRun(9000, 0, 9000));

        assertThat(measurement(results, READ_ONE_WRITE_ONE, QuorumMetric.WRITES_PER_SECOND))
                .isEqualTo(new MeasuredValue(125, 0, 250));
    }

    @Test
    void theSummaryAndTheSavedValuesAreRounded() {
        QuorumResults results =
                results(writeRun(59_837.885, 1, 0), pacedRun(READ_ONE_WRITE_ONE, 10, 25));

        assertThat(markdown(results)).contains("| 3 | 1 | 1 | no | – | 60,000 | 2.0 | 2.0 | 25% |");
        assertThat(measurement(results, READ_ONE_WRITE_ONE, QuorumMetric.WRITES_PER_SECOND).value())
                .isEqualTo(59_840);
    }

    @Test
    void aQuorumIsComparedWithTheNextSmallerOne() {
        QuorumRun slow = pacedRun(WRITE_ALL, 1, 0);
        slow.writeLatencies().recordValueWithCount(8_000_000, 10);
        List<QuorumRun> visit = List.of(slow, pacedRun(READ_ONE_WRITE_ONE, 10, 0));
        QuorumSchedule schedule =
                new QuorumSchedule(
                        List.of(Scenario.LOOPBACK), List.of(WRITE_ALL, READ_ONE_WRITE_ONE), 3, 0);
        StringWriter text = new StringWriter();

        new QuorumRatios(schedule, List.of(visit, visit, visit)).markdown(new PrintWriter(text));

        assertThat(text.toString()).contains("| Loopback | 3 | 3 | 1 | – | 4.00× (4.00–4.00) |");
    }

    @Test
    void oneRunHasNoErrorBar() {
        assertThat(markdown(results(writeRun(12_345, 1, 0))))
                .contains("| N = 3, write, W = 1 | 12,000 | – |");
    }

    @Test
    void settingsWithSameReadQuorumShareReadLatenciesButNotStaleReads() {
        QuorumResults results =
                results(pacedRun(READ_ONE_WRITE_ONE, 1500, 25), pacedRun(WRITE_ALL, 1500, 0));

        assertThat(measurement(results, READ_ONE_WRITE_ONE, QuorumMetric.READ_P999_MS).value())
                .isBetween(2.0, 2.02);
        assertThat(measurement(results, READ_ONE_WRITE_ONE, QuorumMetric.WRITE_P99_MS).value())
                .isBetween(2.0, 2.02);
        assertThat(measurement(results, READ_ONE_WRITE_ONE, QuorumMetric.WRITE_P999_MS).value())
                .isNaN();
        assertThat(markdown(results))
                .contains(
                        "| 3 | 1 | 1 | no | 1, 1 | 25% | 2, 2 |",
                        "| 3 | 1 | 3 | yes | 1, 0 | 0 of 100 | 2, 0 |");
    }

    @Test
    void savedResultsGiveTheSameTablesAndChart(@TempDir Path directory) throws IOException {
        QuorumResults results =
                results(pacedRun(READ_ONE_WRITE_ONE, 10, 25), pacedRun(READ_ONE_WRITE_ONE, 10, 30));
        StringWriter csv = new StringWriter();
        results.csv(new PrintWriter(csv));
        Path file = Files.writeString(directory.resolve("quorums.csv"), csv.toString());
        CommandRunner command = new CommandRunner(QuorumsCommand::new);

        assertThat(command.run("--redraw=" + file)).isZero();

        assertThat(command.out()).isEqualTo(markdown(results)).contains("28% (25–30)");
        assertThat(Files.readString(directory.resolve("quorums-chart.svg")))
                .isEqualTo(new QuorumReport(results).charts().get("chart").svg())
                .contains("class=\"whisker\"")
                .doesNotContain("NaN");
        assertThat(directory.resolve("quorums-summary.svg")).doesNotExist();
    }

    @Test
    void theManualShowsTheSimulatorsRequestCosts() throws IOException {
        for (String name : List.of("request-costs.txt", "cluster-costs.txt")) {
            Path rows = Path.of("../simulator/src/test/resources", name);
            assertThat(Files.readString(Path.of("../docs/internals/costs.md")))
                    .containsSubsequence(Files.readAllLines(rows));
        }
    }

    @Test
    void theManualsChartsShowItsSavedResults() throws IOException {
        Path diagrams = Path.of(System.getProperty("coterie.root"), "docs/diagrams");
        QuorumReport report =
                new QuorumReport(
                        QuorumResults.parse(Files.readAllLines(diagrams.resolve("quorums.csv"))));

        for (String name : List.of("chart", "summary")) {
            assertThat(diagrams.resolve("quorums-" + name + ".svg"))
                    .as("./coterie bench quorums --redraw docs/diagrams/quorums.csv")
                    .hasContent(report.charts().get(name).svg());
        }
    }

    private static QuorumRun writeRun(double score, long succeeded, long failed) {
        QuorumCase quorumCase =
                new QuorumCase(Scenario.LOOPBACK, READ_ONE_WRITE_ONE, QuorumWorkload.WRITE);
        Histogram empty = QuorumRun.emptyHistogram();
        return new QuorumRun(quorumCase, score, succeeded, failed, 0, 0, empty, empty);
    }

    private static QuorumRun pacedRun(QuorumSetting setting, long samples, long stale) {
        QuorumCase quorumCase = new QuorumCase(Scenario.LOOPBACK, setting, QuorumWorkload.PACED);
        Histogram nanos = QuorumRun.emptyHistogram();
        nanos.recordValueWithCount(2_000_000, samples);
        return new QuorumRun(quorumCase, 1, 2 * samples, 0, 100 - stale, stale, nanos, nanos);
    }

    private static QuorumResults results(QuorumRun... runs) {
        return QuorumResults.of(
                List.of(Scenario.LOOPBACK), List.of(READ_ONE_WRITE_ONE, WRITE_ALL), List.of(runs));
    }

    private static MeasuredValue measurement(
            QuorumResults results, QuorumSetting setting, QuorumMetric metric) {
        return results.get(Scenario.LOOPBACK, setting, metric).measurement();
    }

    private static String markdown(QuorumResults results) {
        StringWriter text = new StringWriter();
        new QuorumReport(results).markdown(new PrintWriter(text));
        return text.toString();
    }
}
