package coterie.benchmarks.endtoend;

import coterie.benchmarks.harness.LauncherOption;
import coterie.benchmarks.harness.PatienceOption;
import coterie.benchmarks.harness.ProgressPrinter;
import coterie.benchmarks.harness.Rounds;
import coterie.benchmarks.load.workload.KeyDistribution;
import coterie.benchmarks.load.workload.PayloadGenerator;
import java.time.Duration;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;

/** The command-line options that configure a {@link Testbed}. */
final class TestbedOptions {
    private static final int MAX_SECONDS = 300;

    @Option(names = "--short", description = "Fewer keys and shorter runs.")
    private boolean isShort;

    @Option(
            names = "--tiny",
            hidden = true,
            description = "Run briefly, only to check that the benchmark works.")
    private boolean isTiny;

    @Option(
            names = "--runs",
            paramLabel = "COUNT",
            description = "Runs of each case; medians are reported. Default: 3.")
    private @Nullable Integer runs;

    @Option(
            names = "--seconds",
            paramLabel = "SECONDS",
            description = "The duration of each run. Default: 4, or 0.7 with --short.")
    private @Nullable Integer seconds;

    @Option(
            names = "--distribution",
            defaultValue = "zipfian",
            description =
                    "The key distribution of comparisons with other stores or builds:"
                            + " ${COMPLETION-CANDIDATES}. Default: ${DEFAULT-VALUE}.")
    private KeyDistribution.Name distribution = KeyDistribution.Name.zipfian;

    @Option(
            names = "--values",
            defaultValue = "random",
            description =
                    "What the values contain: ${COMPLETION-CANDIDATES}. Default: ${DEFAULT-VALUE}.")
    private PayloadGenerator.Values values = PayloadGenerator.Values.random;

    @Option(
            names = "--seed",
            paramLabel = "NUMBER",
            defaultValue = "1",
            description = "The seed of the random choice of keys. Default: 1.")
    private long seed;

    @Mixin private final PatienceOption patience = new PatienceOption();
    @Mixin private final LauncherOption launcher = new LauncherOption();

    private ExperimentSize experimentSize() {
        ExperimentSize size =
                isTiny ? ExperimentSize.TINY : isShort ? ExperimentSize.SHORT : ExperimentSize.FULL;
        if (seconds != null && (seconds < 1 || seconds > MAX_SECONDS)) {
            throw new IllegalArgumentException(
                    "--seconds must be from 1 to " + MAX_SECONDS + ", not " + seconds);
        }
        return size.withRuns(
                runs == null ? size.runs() : runs,
                seconds == null ? size.runDuration() : Duration.ofSeconds(seconds));
    }

    Testbed createTestbed(ProgressPrinter progress) {
        ExperimentSize size = experimentSize();
        Rounds rounds = patience.createRounds(size.jitWarmup());
        return new Testbed(launcher.command(), size, distribution, values, seed, rounds, progress);
    }
}
