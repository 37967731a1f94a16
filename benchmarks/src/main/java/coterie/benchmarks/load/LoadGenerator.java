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
     * Of load on one subject.
     *
     * @param seed of all that is drawn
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
     * A closed loop: warms up, measures, and waits for the last answers. A key without a value is a
     * failure.
     *
     * @param workloads what each client does, by its number from 0; used from one other thread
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
     * Returns when no client has anything left to do.
     *
     * @param workloads what each client does, by its number from 0; used from one other thread
     * @param onPoll done meanwhile, ten times a second
     */
    public void runToCompletion(
            RequestSettings settings, IntFunction<Workload> workloads, Runnable onPoll)
            throws InterruptedException {
        newRun(settings, Duration.ZERO, Duration.ofSeconds(1)).runToCompletion(workloads, onPoll);
    }

    /** The key that an operation's index stands for. */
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
