package coterie.benchmarks.endtoend;

import static coterie.benchmarks.endtoend.SickNodeReport.ALL_NODES;
import static org.assertj.core.api.Assertions.assertThat;

import coterie.benchmarks.endtoend.SickNodeReport.Sample;
import coterie.benchmarks.load.OperationStats;
import coterie.benchmarks.load.workload.ClientOperation;
import coterie.benchmarks.load.workload.ServerResponse;
import java.util.List;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

@Tag("ci")
class SickNodeReportTest {
    @Test
    void aRequestCountsAsFailedOrAsSlowButNotAsBoth() {
        OperationStats stats = new OperationStats(false);
        record(stats, 200, 299);
        record(stats, 404, 1);
        record(stats, 200, 301);
        record(stats, 503, 1);
        record(stats, 504, 7_000);
        List<Sample> samples =
                List.of(
                        new Sample(NodeEvent.FROZEN, SickSystem.COTERIE, ALL_NODES, 1, stats),
                        new Sample(NodeEvent.CRASH, SickSystem.JAVA_CLIENT, ALL_NODES, 1, stats));

        ExperimentResult result = new SickNodeReport(samples).result("title");

        assertThat(result.table().orElseThrow())
                .contains("| frozen | 2 + 1 of 5 | – |", "| crash | – | 2 + 1 of 5 |");
    }

    @Test
    void aSlowRequestWithoutAFaultIsPointedOut() {
        OperationStats stats = new OperationStats(false);
        Sample calm = new Sample(NodeEvent.CALM, SickSystem.COTERIE, ALL_NODES, 1, stats);
        SickNodeReport report = new SickNodeReport(List.of(calm));

        record(stats, 200, 1);
        assertThat(report.result("title").notes()).hasSize(1);
        record(stats, 200, 301);
        assertThat(report.result("title").notes().getLast()).endsWith("lower --rate");
    }

    private static void record(OperationStats stats, int status, long millis) {
        stats.recordResponse(
                ClientOperation.read(0),
                new ServerResponse(status, 0, null, null),
                millis * 1_000_000);
    }
}
