package coterie.benchmarks.load;

import coterie.benchmarks.harness.ProgressPrinter;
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
    public record Trial(Variant variant, SystemUnderTest subject, Contexts contexts) {}

    private final LoadPlan plan;
    private final SplittableRandom random;
    private final ProgressPrinter progress;

    /**
     * A bench.
     *
     * @param plan what all its runs have in common
     * @param progress is told what runs
     */
    public LoadBenchmark(LoadPlan plan, ProgressPrinter progress) {
        this(plan, new SplittableRandom(plan.seed()), progress);
    }

    private LoadBenchmark(LoadPlan plan, SplittableRandom random, ProgressPrinter progress) {
        this.plan = plan;
        this.random = random;
        this.progress = progress;
    }

    /** The same with runs of another length. Each call draws a new sequence of keys. */
    public LoadBenchmark lasting(Duration warmup, Duration measured) {
        return new LoadBenchmark(plan.lasting(warmup, measured), random.split(), progress);
    }

    /** Gives every key a value; false if some could not be loaded. */
    public boolean load(Trial trial) throws InterruptedException {
        return load(trial, trial.contexts().loading(plan.valueBytes(), false, key -> key));
    }

    /**
     * Gives every key a value, of which none has had one: half the requests of {@link #load}, and
     * in the order in which nodes keep the keys. False if some could not be loaded.
     *
     * @param partitions of the cluster's ring
     */
    public boolean loadFresh(Trial trial, int partitions) throws InterruptedException {
        PreloadOrder order = new PreloadOrder(plan.bucket(), plan.keys(), partitions);
        return load(trial, trial.contexts().loading(plan.valueBytes(), true, order::at));
    }

    private boolean load(Trial trial, PreloadWorkload loading) throws InterruptedException {
        loadRun(trial).load(loading, progress);
        return loading.givenUp() == 0;
    }

    /** Measures; the results come in the order of the runs. */
    public List<RunResult> measure(List<Trial> trials) throws InterruptedException {
        List<RunResult> results = new ArrayList<>();
        for (int run = 1; run <= plan.runs(); run++) {
            for (Trial trial : trials) {
                results.add(measure(trial, run));
            }
        }
        return results;
    }

    /** Measures one run of one trial. */
    public RunResult measure(Trial trial, int run) throws InterruptedException {
        progress.begins(trial.variant().name(), run, plan.runs());
        return loadRun(trial).measure(run);
    }

    /**
     * Puts a load on that follows a profile, instead of the variant's rate and the plan's times.
     *
     * @return what was counted in each interval, the first first
     */
    public List<OperationStats> follow(Trial trial, RateProfile profile, Duration interval)
            throws InterruptedException {
        return loadRun(trial).follow(profile, interval);
    }

    private LoadRun loadRun(Trial trial) {
        return new LoadRun(
                plan, trial.subject(), trial.variant(), trial.contexts(), random.split());
    }
}
