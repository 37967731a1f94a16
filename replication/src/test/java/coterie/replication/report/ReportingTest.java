package coterie.replication.report;

import static org.assertj.core.api.Assertions.assertThat;

import coterie.replication.api.Failure.ReplicaState;
import coterie.replication.api.ReportService;
import coterie.replication.api.ReportService.Report;
import coterie.replication.testkit.ScriptedCluster;
import coterie.storage.testkit.VirtualTime;
import java.util.ArrayList;
import java.util.List;
import java.util.function.Consumer;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

class ReportingTest {

    private static final long TIMEOUT_MILLIS = 100;

    private final ScriptedCluster troupe = new ScriptedCluster(3, 8);

    private List<Report> ask(String member) {
        List<Report> heard = new ArrayList<>();
        troupe.node("n1")
                .reports()
                .ask(
                        ScriptedCluster.id(member),
                        "load",
                        TIMEOUT_MILLIS * VirtualTime.MILLI,
                        heard::add);
        troupe.pass(2 * TIMEOUT_MILLIS);
        return heard;
    }

    private void reports(String member, String text) {
        troupe.node(member)
                .reports()
                .answerBy((topic, listener) -> listener.accept(Report.of(topic + text)));
    }

    @ParameterizedTest
    @ValueSource(strings = {"n1", "n2"})
    void eachMemberAnswersForItself(String member) {
        reports("n1", " of n1");
        reports("n2", " of n2");

        assertThat(ask(member)).containsExactly(Report.of("load of " + member));
    }

    @ParameterizedTest
    @ValueSource(strings = {"n1", "n2"})
    void aReportThatComesTooLateIsATimeoutAndNothingElse(String member) {
        List<Consumer<Report>> waiting = new ArrayList<>();
        troupe.node(member).reports().answerBy((_, listener) -> waiting.add(listener));

        List<Report> heard = ask(member);
        waiting.getFirst().accept(Report.of("late"));
        troupe.pass(10);

        assertThat(heard).containsExactly(Report.none(ReplicaState.TIMEOUT));
    }

    @Test
    void aDeadMemberIsUnreachableAndOneWithoutAReporterFails() {
        troupe.crash("n3");

        assertThat(ask("n3")).containsExactly(Report.none(ReplicaState.UNREACHABLE));
        assertThat(ask("n2")).containsExactly(Report.none(ReplicaState.FAILED));
    }

    @Test
    void aReportAboveTheLimitIsNotSent() {
        String rest = "x".repeat(ReportService.MAX_BYTES - "load".length());
        reports("n2", rest);
        reports("n3", rest + "x");

        assertThat(ask("n2").getFirst().state()).isEqualTo(ReplicaState.OK);
        assertThat(ask("n3").getFirst().state()).isEqualTo(ReplicaState.FAILED);
    }
}
