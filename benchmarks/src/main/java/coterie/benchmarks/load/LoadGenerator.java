package coterie.benchmarks.load;

import coterie.ring.Key;
import java.time.Duration;
import java.util.SplittableRandom;
import java.util.function.IntFunction;

/** A load generator for other benchmarks, which supply each client's {@link Workload}. */
public final class LoadGenerator {
    private static final Duration TIMEOUT = Duration.ofSeconds(20);

    private final SystemUnderTest servers;
    private final SplittableRandom random;

    /**
     * @param seed the seed of all random choices
     */
    public LoadGenerator(SystemUnderTest servers, long seed) {
        this.servers = servers;
        this.random = new SplittableRandom(seed);
    }

    /**
     * The settings that the requests of all clients share.
     *
     * @param valueBytes length of the values written
     * @param clients the number of clients, each with one request in flight
     */
    public record RequestSettings(
            String bucket, ConsistencySettings quorums, int valueBytes, int clients) {}

    /**
     * Warms up, measures a closed loop, and waits for the last responses. A read of a missing key
     * counts as a failure.
     *
     * @param workloads maps a client's index to its workload; all workloads run on one background
     *     thread
     */
    public RunResult measure(
            RequestSettings settings,
            IntFunction<Workload> workloads,
            Duration warmup,
            Duration duration)
            throws InterruptedException {
        return newRun(settings, warmup, duration).measure(1, workloads);
    }

    /**
     * Runs until all workloads are exhausted.
     *
     * @param workloads maps a client's index to its workload; all workloads run on one background
     *     thread
     * @param onPoll called ten times per second while they run
     */
    public void runToCompletion(
            RequestSettings settings, IntFunction<Workload> workloads, Runnable onPoll)
            throws InterruptedException {
        newRun(settings, Duration.ZERO, Duration.ofSeconds(1)).runToCompletion(workloads, onPoll);
    }

    /** Returns the key with this index. */
    public static Key key(String bucket, int index) {
        return RequestEncoder.key(bucket, index);
    }

    private LoadRun newRun(RequestSettings settings, Duration warmup, Duration duration) {
        LoadPlan plan =
                new LoadPlan(
                        settings.bucket(),
                        1,
                        settings.valueBytes(),
                        warmup,
                        duration,
                        1,
                        TIMEOUT,
                        1,
                        false,
                        1,
                        0);
        Variant variant =
                new Variant(
                        settings.bucket(),
                        Mix.C,
                        KeyDistribution.Name.uniform,
                        settings.clients(),
                        0,
                        settings.quorums());
        return new LoadRun(plan, servers, variant, ClientContexts.placeholder(), random.split());
    }
}
