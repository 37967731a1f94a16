package coterie.benchmarks.load;

import coterie.benchmarks.harness.ProgressPrinter;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.SplittableRandom;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;
import java.util.concurrent.TimeUnit;
import java.util.function.IntFunction;

/**
 * One run of a {@link Variant} against a {@link SystemUnderTest}, on the number of threads that the
 * {@link LoadPlan} gives.
 */
final class LoadRun {
    private static final double NANOS_PER_MICRO = 1e3;
    private static final double NANOS_PER_SECOND = 1e9;
    private static final int POLLS_PER_SECOND = 10;

    /** Thousands of clients are made before the first request is due. */
    private static final long LEAD_NANOS = 1_000_000_000;

    /** The CPU time that the servers and the generator used in the measurement window. */
    private record Measured(Optional<Duration> servers, Optional<Duration> generator) {}

    private final LoadPlan plan;
    private final SystemUnderTest subject;
    private final Variant variant;
    private final Contexts contexts;
    private final SplittableRandom random;

    /**
     * @param random draws keys, operations and values
     */
    LoadRun(
            LoadPlan plan,
            SystemUnderTest subject,
            Variant variant,
            Contexts contexts,
            SplittableRandom random) {
        this.plan = plan;
        this.subject = subject;
        this.variant = variant;
        this.contexts = contexts;
        this.random = random;
    }

    /**
     * Warms up, measures, and waits for the last answers.
     *
     * @param run its number, for the result
     */
    RunResult measure(int run) throws InterruptedException {
        return measure(run, mixed());
    }

    /**
     * The same with clients that do something else.
     *
     * @param workloads what each does, by its number from 0
     */
    RunResult measure(int run, IntFunction<Workload> workloads) throws InterruptedException {
        long start = System.nanoTime();
        long measuredFrom = start + plan.warmup().toNanos();
        MeasurementWindow window =
                new MeasurementWindow(measuredFrom, measuredFrom + plan.measured().toNanos());
        IntervalStats tallies = IntervalStats.whole(window, contexts.loaded());
        List<ClientLoop> loops = new ArrayList<>();
        for (int thread = 0; thread < plan.threads(); thread++) {
            IntervalStats own = IntervalStats.whole(window, contexts.loaded());
            loops.add(loop(workloads, thread, arrivals(start, thread), window, own));
        }
        Measured measured = run(loops, window, tallies);
        OperationStats tally = tallies.inOrder().getFirst();
        return new RunResult(
                variant.name(),
                run,
                plan.measured().toNanos() / NANOS_PER_SECOND,
                tally,
                perOperation(measured.servers(), tally),
                perOperation(measured.generator(), tally));
    }

    /**
     * Follows a profile from its beginning to its end, instead of the variant's rate and the plan's
     * times, and waits for the last answers.
     *
     * @return what was counted in each interval
     */
    List<OperationStats> follow(RateProfile profile, Duration interval)
            throws InterruptedException {
        IntFunction<Workload> workloads = mixed();
        long start = System.nanoTime() + LEAD_NANOS;
        MeasurementWindow window = new MeasurementWindow(start, start + profile.lasts().toNanos());
        IntervalStats tallies = new IntervalStats(window, interval.toNanos(), contexts.loaded());
        List<ClientLoop> loops = new ArrayList<>();
        for (int thread = 0; thread < plan.threads(); thread++) {
            ArrivalSchedule arrivals =
                    new ArrivalSchedule.FixedRate(start, profile.sharedBy(plan.threads()));
            IntervalStats own = new IntervalStats(window, interval.toNanos(), contexts.loaded());
            loops.add(loop(workloads, thread, arrivals, window, own));
        }
        Measured _ = run(loops, window, tallies);
        return tallies.inOrder();
    }

    /** What each client does, by its number. */
    private IntFunction<Workload> mixed() {
        KeyDistribution keys = variant.distribution().over(plan.keys());
        return client ->
                new MixedWorkload(
                        variant.mix(),
                        keys,
                        plan.sharedContexts() ? contexts.shared() : contexts.of(client),
                        random.split());
    }

    /** Loads the keys; returns when all of them are loaded or given up. */
    void load(PreloadWorkload loading, ProgressPrinter progress) throws InterruptedException {
        exhaust(_ -> loading.share(), progress.every(POLLS_PER_SECOND, loading::status));
        progress.line(loading.status());
    }

    /**
     * Returns when no client has anything left to do.
     *
     * @param look done meanwhile, {@link #POLLS_PER_SECOND} times a second
     */
    void exhaust(IntFunction<Workload> workloads, Runnable look) throws InterruptedException {
        long start = System.nanoTime();
        MeasurementWindow endless = new MeasurementWindow(start, start + Long.MAX_VALUE / 2);
        List<ClientLoop> loops = new ArrayList<>();
        for (int thread = 0; thread < plan.threads(); thread++) {
            IntervalStats none = IntervalStats.whole(endless, true);
            loops.add(loop(workloads, thread, new ArrivalSchedule.ClosedLoop(), endless, none));
        }
        try (ExecutorService threads = Executors.newFixedThreadPool(loops.size() + 1)) {
            List<Future<IntervalStats>> running = loops.stream().map(threads::submit).toList();
            while (!running.stream().allMatch(Future::isDone)) {
                look.run();
                TimeUnit.MILLISECONDS.sleep(1_000 / POLLS_PER_SECOND);
            }
            running.forEach(LoadRun::joined);
        }
    }

    private ArrivalSchedule arrivals(long start, int thread) {
        if (variant.rate() == 0) {
            return new ArrivalSchedule.ClosedLoop();
        }
        long offset = (long) (thread * NANOS_PER_SECOND / variant.rate());
        RateProfile rate = RateProfile.constant(variant.rate() / plan.threads());
        return new ArrivalSchedule.FixedRate(start + offset, rate);
    }

    private ClientLoop loop(
            IntFunction<Workload> workloads,
            int thread,
            ArrivalSchedule arrivals,
            MeasurementWindow window,
            IntervalStats tallies) {
        PayloadGenerator values = new PayloadGenerator(plan.valueBytes(), random.split());
        LoadClient.Targets targets =
                new LoadClient.Targets(
                        subject.endpoints(),
                        endpoint ->
                                subject.protocol()
                                        .begin(endpoint, plan.bucket(), variant.quorums(), values),
                        subject.routing());
        List<LoadClient> clients = new ArrayList<>();
        for (int client = thread; client < variant.clients(); client += plan.threads()) {
            Workload workload = workloads.apply(client);
            clients.add(
                    new LoadClient(workload, targets, client, plan.valueBytes(), random.split()));
        }
        return new ClientLoop(clients, arrivals, window, plan.timeout().toNanos(), tallies);
    }

    private Measured run(List<ClientLoop> loops, MeasurementWindow window, IntervalStats tallies)
            throws InterruptedException {
        try (ExecutorService threads = Executors.newFixedThreadPool(loops.size())) {
            List<Future<IntervalStats>> running = loops.stream().map(threads::submit).toList();
            CpuTime generator = CpuTime.ofThisProcess();
            sleepUntil(window.startNanos());
            Optional<Duration> serversBefore = subject.processes().used();
            Optional<Duration> generatorBefore = generator.used();
            sleepUntil(window.endNanos());
            Optional<Duration> servers = between(serversBefore, subject.processes().used());
            Optional<Duration> ours = between(generatorBefore, generator.used());
            running.forEach(loop -> tallies.add(joined(loop)));
            return new Measured(servers, ours);
        }
    }

    private static IntervalStats joined(Future<IntervalStats> loop) {
        try {
            return loop.get();
        } catch (ExecutionException e) {
            throw new IllegalStateException("the generator failed", e.getCause());
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
            throw new IllegalStateException("the generator was interrupted", e);
        }
    }

    private static void sleepUntil(long nanos) throws InterruptedException {
        TimeUnit.NANOSECONDS.sleep(nanos - System.nanoTime());
    }

    private static Optional<Duration> between(Optional<Duration> before, Optional<Duration> after) {
        return before.flatMap(first -> after.map(last -> last.minus(first)));
    }

    private static double perOperation(Optional<Duration> used, OperationStats tally) {
        return used.isEmpty() || tally.succeeded() == 0
                ? Double.NaN
                : used.get().toNanos() / NANOS_PER_MICRO / tally.succeeded();
    }
}
