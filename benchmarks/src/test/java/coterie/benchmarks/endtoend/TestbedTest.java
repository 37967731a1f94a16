package coterie.benchmarks.endtoend;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import coterie.benchmarks.harness.ProgressPrinter;
import coterie.benchmarks.load.CpuTime;
import coterie.benchmarks.load.Endpoint;
import coterie.benchmarks.load.FakeCluster;
import coterie.benchmarks.load.KeyDistribution;
import coterie.benchmarks.load.Mix;
import coterie.benchmarks.load.Routing;
import coterie.benchmarks.load.SystemUnderTest;
import java.io.IOException;
import java.io.PrintWriter;
import java.io.StringWriter;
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
    void whatIsMeasuredWhileANodeEndsIsNoFigure() throws Exception {
        Process node = new ProcessBuilder("sleep", "600").start();
        try {
            Testbed ground =
                    new Testbed(
                            List.of(),
                            ExperimentSize.TINY,
                            KeyDistribution.Name.uniform,
                            1,
                            new ProgressPrinter(new PrintWriter(new StringWriter())));
            SystemUnderTest subject =
                    new SystemUnderTest(
                            List.of(Endpoint.parse(cluster.url(0))),
                            new Routing.Spread(1),
                            new CpuTime(List.of(node.pid())));
            Testbed.Case load =
                    ground.load(subject, "bench", KEYS, 1, ground.closed("reads", Mix.C, 1, 1))
                            .loaded();
            assertThat(ground.rows(List.of(load))).hasSize(1);
            int _ = node.destroyForcibly().waitFor();
            assertThatThrownBy(() -> ground.rows(List.of(load)))
                    .isInstanceOf(IOException.class)
                    .hasMessageContaining("a node has ended while 'reads' was measured");
        } finally {
            node.destroyForcibly();
        }
    }
}
