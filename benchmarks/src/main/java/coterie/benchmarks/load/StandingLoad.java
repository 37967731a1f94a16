package coterie.benchmarks.load;

import coterie.benchmarks.load.workload.ArrivalSchedule;
import java.io.IOException;
import java.lang.management.ManagementFactory;
import java.nio.channels.Selector;
import java.time.Duration;
import java.util.List;
import java.util.function.LongFunction;

/**
 * Clients that send their load in short turns, on the caller's thread. They keep their connections
 * and contexts in between.
 */
public final class StandingLoad implements AutoCloseable {

    private final LoadBenchmark.Trial trial;
    private final List<LoadClient> clients;
    private final LongFunction<ArrivalSchedule> arrivals;
    private final Duration timeout;
    private final Selector selector = Selector.open();

    private OperationStats stats;
    private long serverNanosAtStart;
    private long turnNanos;
    private long generatorNanos;

    /**
     * @param arrivals returns the schedule of a turn that starts at the given time
     */
    StandingLoad(
            LoadBenchmark.Trial trial,
            List<LoadClient> clients,
            LongFunction<ArrivalSchedule> arrivals,
            Duration timeout)
            throws IOException {
        this.trial = trial;
        this.clients = clients;
        this.arrivals = arrivals;
        this.timeout = timeout;
        this.stats = new OperationStats(trial.contexts().isPreloaded());
        this.serverNanosAtStart = serverNanos();
    }

    /** Sends requests for this long, and waits for their responses. */
    public void takeTurn(Duration length) throws IOException {
        long cpuNanos = ManagementFactory.getThreadMXBean().getCurrentThreadCpuTime();
        long start = System.nanoTime();
        MeasurementWindow window = new MeasurementWindow(start, start + length.toNanos());
        new ClientLoop(
                        clients,
                        arrivals.apply(start),
                        window,
                        timeout.toNanos(),
                        new IntervalStats(window, stats))
                .run(selector);
        turnNanos += System.nanoTime() - start;
        generatorNanos += ManagementFactory.getThreadMXBean().getCurrentThreadCpuTime() - cpuNanos;
    }

    /**
     * Returns the result of the turns since the last call. The servers' CPU time includes the
     * pauses between the turns, in which they flush and collect garbage.
     *
     * @throws IOException if a server has exited
     */
    public RunResult finishRun(int run) throws IOException {
        long serverNanos = serverNanos();
        RunResult result =
                new RunResult(
                        trial.variant().name(),
                        run,
                        turnNanos / 1e9,
                        stats,
                        (serverNanos - serverNanosAtStart) / 1e3 / stats.succeeded(),
                        generatorNanos / 1e3 / stats.succeeded());
        stats = new OperationStats(trial.contexts().isPreloaded());
        serverNanosAtStart = serverNanos;
        turnNanos = 0;
        generatorNanos = 0;
        return result;
    }

    private long serverNanos() throws IOException {
        return trial.servers()
                .cpuTime()
                .totalCpuTime()
                .orElseThrow(() -> new IOException("a node has exited; check for hs_err_pid*.log"))
                .toNanos();
    }

    @Override
    public void close() throws IOException {
        clients.forEach(LoadClient::close);
        selector.close();
    }
}
