package coterie.benchmarks.endtoend;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import coterie.benchmarks.harness.ProgressPrinter;
import coterie.benchmarks.harness.Rounds;
import coterie.benchmarks.load.CpuTimeReader;
import coterie.benchmarks.load.Endpoint;
import coterie.benchmarks.load.FakeCluster;
import coterie.benchmarks.load.Routing;
import coterie.benchmarks.load.SystemUnderTest;
import coterie.benchmarks.load.workload.KeyDistribution;
import coterie.benchmarks.load.workload.Mix;
import coterie.benchmarks.load.workload.PayloadGenerator;
import java.io.IOException;
import java.io.PrintWriter;
import java.io.StringWriter;
import java.time.Duration;
import java.util.List;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

@Tag("ci")
final class TestbedTest {

    private static final int KEYS = 10;

    private final FakeCluster cluster = new FakeCluster();

    @AfterEach
    void stop() {
        cluster.close();
    }

    @Test
    void measurementFailsWhenNodeProcessHasExited() throws Exception {
        Process node = new ProcessBuilder("sleep", "600").start();
        try {
            Testbed testbed =
                    new Testbed(
                            List.of(),
                            ExperimentSize.TINY,
                            KeyDistribution.Name.uniform,
                            PayloadGenerator.Values.random,
                            1,
                            new Rounds(Duration.ZERO),
                            new ProgressPrinter(new PrintWriter(new StringWriter())));
            SystemUnderTest servers =
                    new SystemUnderTest(
                            List.of(Endpoint.parse(cluster.url(0))),
                            new Routing.PerClient(1),
                            new CpuTimeReader(List.of(node.pid())));
            Testbed.Case load =
                    testbed.newCase(
                                    servers,
                                    "bench",
                                    KEYS,
                                    1,
                                    testbed.closedLoop("reads", Mix.C, 1, 1))
                            .preload();
            assertThat(testbed.measureInterleaved(List.of(load))).hasSize(1);
            int _ = node.destroyForcibly().waitFor();
            assertThatThrownBy(() -> testbed.measureInterleaved(List.of(load)))
                    .isInstanceOf(IOException.class)
                    .hasMessageContaining("a node exited while 'reads' was measured");
        } finally {
            node.destroyForcibly();
        }
    }
}
