package coterie.benchmarks.endtoend;

import java.time.Duration;

/**
 * The duration, number of runs and data volume of the experiments.
 *
 * @param runs how often each case is run; medians are shown
 * @param warmup the unmeasured period before each run
 * @param runDuration the measured period of each run
 * @param jitWarmup how long a cluster is under load before its first run, to warm up the JIT
 *     compiler
 * @param keys the number of keys in a bucket
 * @param start how long a new cluster is measured
 */
record ExperimentSize(
        int runs,
        Duration warmup,
        Duration runDuration,
        Duration jitWarmup,
        int keys,
        Duration start) {

    static final ExperimentSize FULL =
            new ExperimentSize(
                    3,
                    Duration.ofMillis(1_500),
                    Duration.ofSeconds(4),
                    Duration.ofSeconds(40),
                    100_000,
                    Duration.ofMinutes(1));

    static final ExperimentSize SHORT =
            new ExperimentSize(
                    3,
                    Duration.ofMillis(300),
                    Duration.ofMillis(700),
                    Duration.ofSeconds(12),
                    20_000,
                    Duration.ofMinutes(1));

    /** A minimal size for smoke tests. */
    static final ExperimentSize TINY =
            new ExperimentSize(
                    1,
                    Duration.ZERO,
                    Duration.ofMillis(200),
                    Duration.ofMillis(100),
                    100,
                    Duration.ofSeconds(1));

    ExperimentSize withRuns(int newRuns, Duration newRunDuration) {
        return new ExperimentSize(newRuns, warmup, newRunDuration, jitWarmup, keys, start);
    }
}
