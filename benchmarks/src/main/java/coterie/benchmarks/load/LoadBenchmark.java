package coterie.benchmarks.load;

import coterie.benchmarks.harness.ProgressPrinter;
import coterie.benchmarks.load.workload.ClientContexts;
import coterie.benchmarks.load.workload.PreloadWorkload;
import coterie.benchmarks.load.workload.RateProfile;
import coterie.benchmarks.load.workload.Variant;
import java.io.IOException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.SplittableRandom;

/**
 * Loads the keys and runs each trial of a comparison several times. The runs are interleaved, so
 * that background load affects all trials equally.
 */
public final class LoadBenchmark {

    /**
     * A load variant and the servers that it runs against.
     *
     * @param contexts the causal contexts that its clients hold for those servers
     */
    public record Trial(Variant variant, SystemUnderTest servers, ClientContexts contexts) {}

    private final LoadPlan plan;
    private final SplittableRandom random;
    private final ProgressPrinter progress;

    /**
     * @param plan the settings that all runs share
     * @param progress receives a message for each run
     */
    public LoadBenchmark(LoadPlan plan, ProgressPrinter progress) {
        this(plan, new SplittableRandom(plan.seed()), progress);
    }

    private LoadBenchmark(LoadPlan plan, SplittableRandom random, ProgressPrinter progress) {
        this.plan = plan;
        this.random = random;
        this.progress = progress;
    }

    /** Returns a copy with other run durations. Each copy draws a new sequence of keys. */
    public LoadBenchmark withDurations(Duration warmup, Duration duration) {
        return new LoadBenchmark(plan.withDurations(warmup, duration), random.split(), progress);
    }

    /** Ensures that every key has a value. Returns false if some keys could not be loaded. */
    public boolean preload(Trial trial) throws InterruptedException {
        return preload(
                trial, trial.contexts().preloadWorkload(plan.valueBytes(), false, key -> key));
    }

    /**
     * Writes a value to every key of an empty bucket, in storage order. It skips the reads, and so
     * sends half as many requests as {@link #preload}. Returns false if some keys could not be
     * loaded.
     *
     * @param partitions the number of partitions in the cluster's ring
     */
    public boolean preloadEmptyBucket(Trial trial, int partitions) throws InterruptedException {
        PreloadOrder order = new PreloadOrder(plan.bucket(), plan.keys(), partitions);
        return preload(
                trial, trial.contexts().preloadWorkload(plan.valueBytes(), true, order::keyAt));
    }

    private boolean preload(Trial trial, PreloadWorkload workload) throws InterruptedException {
        loadRun(trial).preload(workload, progress);
        return workload.failedKeys() == 0;
    }

    /**
     * Measures all runs of all trials, and returns the results in execution order.
     *
     * @param requestsPerClient ends a run before its duration is over
     */
    public List<RunResult> measure(List<Trial> trials, long requestsPerClient)
            throws InterruptedException {
        List<RunResult> results = new ArrayList<>();
        for (int run = 1; run <= plan.runs(); run++) {
            for (Trial trial : trials) {
                progress.announceRun(trial.variant().name(), run, plan.runs());
                results.add(loadRun(trial).measure(run, requestsPerClient));
            }
        }
        return results;
    }

    /** Measures one run of one trial. */
    public RunResult measure(Trial trial, int run) throws InterruptedException {
        progress.announceRun(trial.variant().name(), run, plan.runs());
        return loadRun(trial).measure(run);
    }

    /**
     * Runs a load whose rates and durations come from the profile instead of the variant and the
     * plan.
     *
     * @return the statistics of each interval, in chronological order
     */
    public List<OperationStats> runProfile(Trial trial, RateProfile profile, Duration interval)
            throws InterruptedException {
        return loadRun(trial).runProfile(profile, interval);
    }

    public StandingLoad standingLoad(Trial trial) throws IOException {
        return loadRun(trial).standingLoad();
    }

    private LoadRun loadRun(Trial trial) {
        return new LoadRun(
                plan, trial.servers(), trial.variant(), trial.contexts(), random.split());
    }
}
