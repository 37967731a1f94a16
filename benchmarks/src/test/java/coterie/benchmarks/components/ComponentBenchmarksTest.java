package coterie.benchmarks.components;

import static org.assertj.core.api.Assertions.assertThat;

import org.junit.jupiter.api.Tag;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;
import org.openjdk.jmh.runner.Runner;
import org.openjdk.jmh.runner.RunnerException;
import org.openjdk.jmh.runner.options.ChainedOptionsBuilder;
import org.openjdk.jmh.runner.options.OptionsBuilder;
import org.openjdk.jmh.runner.options.TimeValue;
import org.openjdk.jmh.runner.options.VerboseMode;

/** Briefly runs each JMH benchmark that uses disks or sockets, to detect when one breaks. */
@Tag("ci")
class ComponentBenchmarksTest {

    @ParameterizedTest
    @ValueSource(
            classes = {
                ShardWriteBenchmark.class,
                ShardReadBenchmark.class,
                FrameRoundTripBenchmark.class,
                HttpRoundTripBenchmark.class
            })
    @Tag("long")
    @Tag("tools")
    void componentBenchmarkRuns(Class<?> benchmark) throws RunnerException {
        ChainedOptionsBuilder options =
                new OptionsBuilder()
                        .include(benchmark.getName().replace(".", "\\."))
                        .forks(0)
                        .warmupIterations(0)
                        .measurementIterations(1)
                        .measurementTime(TimeValue.milliseconds(10))
                        .shouldFailOnError(true)
                        .verbosity(VerboseMode.SILENT);
        if (benchmark == ShardWriteBenchmark.class) {
            options.param("together", "8").param("synced", "false");
        } else if (benchmark == FrameRoundTripBenchmark.class) {
            options.param("together", "8");
        } else if (benchmark == HttpRoundTripBenchmark.class) {
            options.param("request", "GET");
        }
        assertThat(new Runner(options.build()).run()).isNotEmpty();
    }
}
