package coterie.benchmarks.load;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.within;

import coterie.benchmarks.charts.MeasuredValue;
import coterie.benchmarks.harness.CommandRunner;
import coterie.ring.ports.TestPorts;
import java.io.IOException;
import java.io.PrintWriter;
import java.io.StringWriter;
import java.util.List;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.condition.EnabledOnOs;
import org.junit.jupiter.api.condition.OS;

@Tag("ci")
class RepairCommandTest {

    private final CommandRunner command = new CommandRunner(RepairCommand::new);

    @Test
    @Tag("long")
    @Tag("tools")
    void everyKindOfRepairIsMeasuredBetweenBaselineRuns() throws IOException {
        int status =
                command.run(
                        "--launcher=" + String.join(",", ClassPathLauncher.command()),
                        "--http-port=" + TestPorts.next(3).getFirst(),
                        "--keys=200",
                        "--seconds=0.3",
                        "--warmup=0.3",
                        "--away=0.2",
                        "--jit-warmup=0.2",
                        "--clients=4",
                        "--shared-contexts");
        assertThat(status).as(command.err()).isZero();
        assertThat(command.err().lines().filter(line -> line.startsWith("run ")))
                .extracting(line -> line.substring(line.indexOf(": ") + 2))
                .containsExactly(
                        "quiet",
                        "anti-entropy",
                        "quiet",
                        "handoff",
                        "quiet",
                        "rebuild",
                        "quiet",
                        "refill",
                        "quiet");
        assertThat(command.out()).contains("anti-entropy ", "handoff ", "rebuild ", "refill ");
    }

    @Test
    @EnabledOnOs(OS.LINUX)
    @Tag("long")
    @Tag("tools")
    void cpuTimeIsReportedWhenRestartedNodeIsExcluded() throws IOException {
        int status =
                command.run(
                        "--launcher=" + String.join(",", ClassPathLauncher.command()),
                        "--http-port=" + TestPorts.next(3).getFirst(),
                        "--staying",
                        "--jit-warmup=0",
                        "--work=REFILL",
                        "--keys=50",
                        "--seconds=0.2",
                        "--warmup=0.2",
                        "--clients=4");
        assertThat(status).as(command.err()).isZero();
        assertThat(command.out()).containsPattern("quiet .*\\) +\\d+\\.\\d ");
    }

    @Test
    void invalidOptionsAreUsageErrors() {
        assertThat(command.run("--compare", "r=1", "r=2")).isEqualTo(2);
        assertThat(command.run("--work=QUIET")).isEqualTo(2);
        assertThat(command.run("--work=NAP")).isEqualTo(2);
        assertThat(command.run("--jit-warmup=-1")).isEqualTo(2);
        assertThat(command.err()).contains("--jit-warmup must be at least 0");
    }

    @Test
    void aClusterThatDoesNotStartIsReported() {
        assertThat(command.run("--launcher=false")).isEqualTo(1);
        assertThat(command.err()).contains("the cluster process exited");
    }

    @Test
    void repairRunIsComparedWithMeanOfAdjacentBaselineRuns() {
        RepairImpact impact =
                new RepairImpact(
                        List.of(
                                runOf(RepairWork.QUIET, 10),
                                runOf(RepairWork.REFILL, 30),
                                runOf(RepairWork.QUIET, 20),
                                runOf(RepairWork.REFILL, 30),
                                runOf(RepairWork.QUIET, 10),
                                runOf(RepairWork.REFILL, 45),
                                runOf(RepairWork.QUIET, 20)));
        MeasuredValue ratio = impact.ratioToBaseline(RepairWork.REFILL, RunResult::serverMicros);
        assertThat(ratio).isEqualTo(new MeasuredValue(2, 2, 3));
        MeasuredValue noise = impact.ratioToBaseline(RepairWork.QUIET, RunResult::serverMicros);
        assertThat(noise.value()).isCloseTo(2, within(1e-9));
        assertThat(noise.low()).isCloseTo(0.5, within(1e-9));
    }

    @Test
    void failuresAreListedByKindOnStandardError() {
        RepairImpact.Run refill = runOf(RepairWork.REFILL, 30);
        refill.result().stats().recordFailure("no answer");
        StringWriter out = new StringWriter();
        StringWriter err = new StringWriter();

        new RepairImpact(List.of(runOf(RepairWork.QUIET, 10), refill, runOf(RepairWork.QUIET, 10)))
                .print(new PrintWriter(out), new PrintWriter(err));

        assertThat(out.toString()).doesNotContain("no answer");
        assertThat(err.toString())
                .contains("failures of refill: 1 × no answer")
                .doesNotContain("failures of quiet");
    }

    private static RepairImpact.Run runOf(RepairWork work, double micros) {
        return new RepairImpact.Run(
                work,
                new RunResult(work.toString(), 1, 1, new OperationStats(true), micros, Double.NaN),
                new RepairDriver.RepairActivity(0, 0, 0));
    }
}
