package coterie.benchmarks.endtoend;

import java.time.Duration;
import java.util.List;

/**
 * The duration, number of runs and data volume of the experiments.
 *
 * @param runs how often each case is run; medians are shown
 * @param warmup the unmeasured period before each run
 * @param runDuration the measured period of each run
 * @param jitWarmup how long a cluster is under load before its first run, to warm up the JIT
 *     compiler
 * @param maxKeys the maximum number of keys in a bucket, except in {@link KeyCountExperiment}
 * @param maxBytes the maximum total size of a bucket's values
 * @param keyCounts the key counts to compare, ascending
 * @param loadPercentages the percentages of the peak rate at which latency is measured
 * @param overloadPhases the durations of normal load, of overload, and of normal load again
 * @param failureDetectionTime the time allowed for the other nodes to detect a dead node
 */
record ExperimentSize(
        int runs,
        Duration warmup,
        Duration runDuration,
        Duration jitWarmup,
        int maxKeys,
        long maxBytes,
        List<Integer> keyCounts,
        List<Integer> loadPercentages,
        List<Duration> overloadPhases,
        Duration failureDetectionTime) {

    static final ExperimentSize FULL =
            new ExperimentSize(
                    3,
                    Duration.ofMillis(1_500),
                    Duration.ofSeconds(4),
                    Duration.ofSeconds(40),
                    100_000,
                    256L << 20,
                    List.of(100_000, 5_000_000),
                    List.of(10, 20, 30, 40, 50, 60, 70, 80, 90, 100, 110, 120),
                    List.of(Duration.ofSeconds(10), Duration.ofSeconds(20), Duration.ofSeconds(15)),
                    Duration.ofSeconds(20));

    static final ExperimentSize SHORT =
            new ExperimentSize(
                    3,
                    Duration.ofMillis(300),
                    Duration.ofMillis(700),
                    Duration.ofSeconds(12),
                    20_000,
                    64L << 20,
                    List.of(50_000, 300_000),
                    List.of(20, 60, 80, 100, 120),
                    List.of(Duration.ofSeconds(3), Duration.ofSeconds(4), Duration.ofSeconds(4)),
                    Duration.ofSeconds(15));

    /** A minimal size for smoke tests. */
    static final ExperimentSize TINY =
            new ExperimentSize(
                    1,
                    Duration.ZERO,
                    Duration.ofMillis(200),
                    Duration.ofMillis(100),
                    100,
                    1 << 20,
                    List.of(100, 200),
                    List.of(50, 100),
                    List.of(Duration.ofMillis(200), Duration.ofMillis(300), Duration.ofMillis(200)),
                    Duration.ofMillis(500));

    ExperimentSize withRuns(int newRuns, Duration newRunDuration) {
        return new ExperimentSize(
                newRuns,
                warmup,
                newRunDuration,
                jitWarmup,
                maxKeys,
                maxBytes,
                keyCounts,
                loadPercentages,
                overloadPhases,
                failureDetectionTime);
    }

    ExperimentSize withKeyCounts(List<Integer> newKeyCounts) {
        return new ExperimentSize(
                runs,
                warmup,
                runDuration,
                jitWarmup,
                maxKeys,
                maxBytes,
                newKeyCounts,
                loadPercentages,
                overloadPhases,
                failureDetectionTime);
    }

    /** Returns the number of keys for a bucket with values of this size. */
    int keyCountFor(int valueBytes) {
        return Math.clamp(maxBytes / Math.max(1, valueBytes), 1, maxKeys);
    }
}
