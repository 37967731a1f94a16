package coterie.node.report;

import static org.assertj.core.api.Assertions.assertThat;

import coterie.cluster.api.Failure.ReplicaState;
import coterie.cluster.api.ReportService;
import coterie.cluster.api.ReportService.Report;
import coterie.node.testkit.ScriptedCluster;
import coterie.storage.testkit.VirtualTime;
import java.util.ArrayList;
import java.util.List;
import java.util.function.Consumer;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

class ReportingTest {

    private static final long TIMEOUT_MILLIS = 100;

    private final ScriptedCluster cluster = new ScriptedCluster(3, 8);

    private List<Report> requestReport(String member) {
        List<Report> reports = new ArrayList<>();
        cluster.node("n1")
                .reports()
                .requestReport(
                        ScriptedCluster.id(member),
                        "load",
                        TIMEOUT_MILLIS * VirtualTime.MILLI,
                        reports::add);
        cluster.advanceMillis(2 * TIMEOUT_MILLIS);
        return reports;
    }

    private void setReportText(String member, String text) {
        cluster.node(member)
                .reports()
                .setReporter((topic, listener) -> listener.accept(Report.of(topic + text)));
    }

    @ParameterizedTest
    @ValueSource(strings = {"n1", "n2"})
    void eachMemberServesItsOwnReport(String member) {
        setReportText("n1", " of n1");
        setReportText("n2", " of n2");

        assertThat(requestReport(member)).containsExactly(Report.of("load of " + member));
    }

    @ParameterizedTest
    @ValueSource(strings = {"n1", "n2"})
    void lateReportIsIgnoredAfterTheTimeout(String member) {
        List<Consumer<Report>> waiting = new ArrayList<>();
        cluster.node(member).reports().setReporter((_, listener) -> waiting.add(listener));

        List<Report> reports = requestReport(member);
        waiting.getFirst().accept(Report.of("late"));
        cluster.advanceMillis(10);

        assertThat(reports).containsExactly(Report.unavailable(ReplicaState.TIMEOUT));
    }

    @Test
    void aDeadMemberIsUnreachableAndOneWithoutAReporterFails() {
        cluster.crash("n3");

        assertThat(requestReport("n3"))
                .containsExactly(Report.unavailable(ReplicaState.UNREACHABLE));
        assertThat(requestReport("n2")).containsExactly(Report.unavailable(ReplicaState.FAILED));
    }

    @Test
    void aReportAboveTheLimitIsNotSent() {
        String padding = "x".repeat(ReportService.MAX_BYTES - "load".length());
        setReportText("n2", padding);
        setReportText("n3", padding + "x");

        assertThat(requestReport("n2").getFirst().state()).isEqualTo(ReplicaState.OK);
        assertThat(requestReport("n3").getFirst().state()).isEqualTo(ReplicaState.FAILED);
    }
}
