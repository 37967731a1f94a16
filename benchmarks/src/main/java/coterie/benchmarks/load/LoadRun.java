package coterie.benchmarks.load;

import coterie.benchmarks.harness.ProgressPrinter;
import coterie.benchmarks.load.workload.ArrivalSchedule;
import coterie.benchmarks.load.workload.ClientContexts;
import coterie.benchmarks.load.workload.KeyDistribution;
import coterie.benchmarks.load.workload.MixedWorkload;
import coterie.benchmarks.load.workload.PayloadGenerator;
import coterie.benchmarks.load.workload.PreloadWorkload;
import coterie.benchmarks.load.workload.RateProfile;
import coterie.benchmarks.load.workload.Variant;
import coterie.benchmarks.load.workload.Workload;
import java.io.IOException;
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

    /** Leaves time to create thousands of clients before the first request is due. */
    private static final long START_DELAY_NANOS = 1_000_000_000;

    /** The CPU time that the servers and the generator used in the measurement window. */
    private record CpuUsage(Optional<Duration> servers, Optional<Duration> generator) {}

    private final LoadPlan plan;
    private final SystemUnderTest servers;
    private final Variant variant;
    private final ClientContexts contexts;
    private final SplittableRandom random;

    /**
     * @param random draws keys, operations and values
     */
    LoadRun(
            LoadPlan plan,
            SystemUnderTest servers,
            Variant variant,
            ClientContexts contexts,
            SplittableRandom random) {
        this.plan = plan;
        this.servers = servers;
        this.variant = variant;
        this.contexts = contexts;
        this.random = random;
    }

    /**
     * Warms up, measures the variant's mix, and waits for the last responses.
     *
     * @param run the run's number, which labels the result
     */
    RunResult measure(int run) throws InterruptedException {
        return measure(run, Long.MAX_VALUE);
    }

    /** Like {@link #measure(int)}, but ends early once each client has sent this many requests. */
    RunResult measure(int run, long requestsPerClient) throws InterruptedException {
        IntFunction<Workload> workloads = mixedWorkloads(requestsPerClient);
        long start = System.nanoTime();
        long measuredFrom = start + plan.warmup().toNanos();
        MeasurementWindow window =
                new MeasurementWindow(measuredFrom, measuredFrom + plan.duration().toNanos());
        IntervalStats intervalStats = IntervalStats.singleInterval(window, contexts.isPreloaded());
        List<ClientLoop> loops = new ArrayList<>();
        for (int thread = 0; thread < plan.threads(); thread++) {
            IntervalStats threadStats =
                    IntervalStats.singleInterval(window, contexts.isPreloaded());
            loops.add(newLoop(workloads, thread, arrivals(start, thread), window, threadStats));
        }
        CpuUsage cpuUsage = run(loops, window, intervalStats);
        OperationStats stats = intervalStats.intervals().getFirst();
        return new RunResult(
                variant.name(),
                run,
                Math.clamp(System.nanoTime() - measuredFrom, 1, plan.duration().toNanos())
                        / NANOS_PER_SECOND,
                stats,
                microsPerOperation(cpuUsage.servers(), stats),
                microsPerOperation(cpuUsage.generator(), stats));
    }

    /**
     * Runs a load whose rates and durations come from the profile instead of the variant and the
     * plan, and waits for the last responses.
     *
     * @return the statistics of each interval
     */
    List<OperationStats> runProfile(RateProfile profile, Duration interval)
            throws InterruptedException {
        IntFunction<Workload> workloads = mixedWorkloads(Long.MAX_VALUE);
        long start = System.nanoTime() + START_DELAY_NANOS;
        MeasurementWindow window =
                new MeasurementWindow(start, start + profile.totalDuration().toNanos());
        IntervalStats intervalStats =
                new IntervalStats(window, interval.toNanos(), contexts.isPreloaded());
        List<ClientLoop> loops = new ArrayList<>();
        for (int thread = 0; thread < plan.threads(); thread++) {
            ArrivalSchedule arrivals =
                    new ArrivalSchedule.FixedRate(start, profile.dividedBy(plan.threads()));
            IntervalStats threadStats =
                    new IntervalStats(window, interval.toNanos(), contexts.isPreloaded());
            loops.add(newLoop(workloads, thread, arrivals, window, threadStats));
        }
        CpuUsage _ = run(loops, window, intervalStats);
        return intervalStats.intervals();
    }

    /** Maps a client's index to a workload with the variant's mix. */
    private IntFunction<Workload> mixedWorkloads(long requestsPerClient) {
        KeyDistribution keys = variant.distribution().create(plan.keys());
        return client ->
                new MixedWorkload(
                        variant.mix(),
                        keys,
                        plan.sharedContexts() ? contexts.shared() : contexts.forClient(client),
                        requestsPerClient,
                        random.split());
    }

    /** Returns when every key has been loaded or has failed too often. */
    void preload(PreloadWorkload workload, ProgressPrinter progress) throws InterruptedException {
        Runnable onPoll = progress.printEveryNthCall(POLLS_PER_SECOND, workload::status);
        long start = System.nanoTime();
        MeasurementWindow endlessWindow = new MeasurementWindow(start, start + Long.MAX_VALUE / 2);
        List<ClientLoop> loops = new ArrayList<>();
        for (int thread = 0; thread < plan.threads(); thread++) {
            IntervalStats unusedStats = IntervalStats.singleInterval(endlessWindow, true);
            loops.add(
                    newLoop(
                            _ -> workload.forClient(),
                            thread,
                            new ArrivalSchedule.ClosedLoop(),
                            endlessWindow,
                            unusedStats));
        }
        try (ExecutorService threads = Executors.newFixedThreadPool(loops.size() + 1)) {
            List<Future<IntervalStats>> running = loops.stream().map(threads::submit).toList();
            while (!running.stream().allMatch(Future::isDone)) {
                onPoll.run();
                TimeUnit.MILLISECONDS.sleep(1_000 / POLLS_PER_SECOND);
            }
            running.forEach(LoadRun::awaitResult);
        }
        progress.println(workload.status());
    }

    private ArrivalSchedule arrivals(long start, int thread) {
        if (variant.rate() == 0) {
            return new ArrivalSchedule.ClosedLoop();
        }
        long offset = (long) (thread * NANOS_PER_SECOND / variant.rate());
        RateProfile rate = RateProfile.constant(variant.rate() / plan.threads());
        return new ArrivalSchedule.FixedRate(start + offset, rate);
    }

    private ClientLoop newLoop(
            IntFunction<Workload> workloads,
            int thread,
            ArrivalSchedule arrivals,
            MeasurementWindow window,
            IntervalStats intervalStats) {
        return new ClientLoop(
                newClients(workloads, thread),
                arrivals,
                window,
                plan.timeout().toNanos(),
                intervalStats);
    }

    /** The plan must have one thread. */
    StandingLoad standingLoad() throws IOException {
        return new StandingLoad(
                new LoadBenchmark.Trial(variant, servers, contexts),
                newClients(mixedWorkloads(Long.MAX_VALUE), 0),
                start -> arrivals(start, 0),
                plan.timeout());
    }

    private List<LoadClient> newClients(IntFunction<Workload> workloads, int thread) {
        PayloadGenerator values =
                new PayloadGenerator(plan.values(), plan.valueBytes(), random.split());
        LoadClient.Targets targets =
                new LoadClient.Targets(
                        servers,
                        endpoint ->
                                new HttpClientCodec(
                                        new RequestEncoder(
                                                endpoint,
                                                plan.bucket(),
                                                variant.quorums(),
                                                values)),
                        values);
        List<LoadClient> clients = new ArrayList<>();
        for (int client = thread; client < variant.clients(); client += plan.threads()) {
            Workload workload = workloads.apply(client);
            clients.add(
                    new LoadClient(workload, targets, client, plan.valueBytes(), random.split()));
        }
        return clients;
    }

    private CpuUsage run(
            List<ClientLoop> loops, MeasurementWindow window, IntervalStats intervalStats)
            throws InterruptedException {
        try (ExecutorService threads = Executors.newFixedThreadPool(loops.size())) {
            List<Future<IntervalStats>> running = loops.stream().map(threads::submit).toList();
            CpuTimeReader generator = CpuTimeReader.ofThisProcess();
            sleepUntil(window.startNanos());
            Optional<Duration> serversBefore = servers.cpuTime().totalCpuTime();
            Optional<Duration> generatorBefore = generator.totalCpuTime();
            threads.shutdown();
            long remainingNanos = window.endNanos() - System.nanoTime();
            boolean _ = threads.awaitTermination(remainingNanos, TimeUnit.NANOSECONDS);
            Optional<Duration> serverCpu =
                    difference(serversBefore, servers.cpuTime().totalCpuTime());
            Optional<Duration> generatorCpu = difference(generatorBefore, generator.totalCpuTime());
            running.forEach(loop -> intervalStats.add(awaitResult(loop)));
            return new CpuUsage(serverCpu, generatorCpu);
        }
    }

    private static IntervalStats awaitResult(Future<IntervalStats> loop) {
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

    private static Optional<Duration> difference(
            Optional<Duration> before, Optional<Duration> after) {
        return before.flatMap(first -> after.map(last -> last.minus(first)));
    }

    private static double microsPerOperation(Optional<Duration> used, OperationStats stats) {
        return used.isEmpty() || stats.succeeded() == 0
                ? Double.NaN
                : used.get().toNanos() / NANOS_PER_MICRO / stats.succeeded();
    }
}
