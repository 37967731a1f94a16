package coterie.benchmarks.quorums;

import coterie.benchmarks.harness.ForkFlags;
import coterie.server.directory.StartException;
import java.io.IOException;
import java.util.List;
import java.util.Objects;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.locks.LockSupport;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import org.openjdk.jmh.annotations.AuxCounters;
import org.openjdk.jmh.annotations.Benchmark;
import org.openjdk.jmh.annotations.BenchmarkMode;
import org.openjdk.jmh.annotations.Fork;
import org.openjdk.jmh.annotations.Level;
import org.openjdk.jmh.annotations.Measurement;
import org.openjdk.jmh.annotations.Mode;
import org.openjdk.jmh.annotations.OutputTimeUnit;
import org.openjdk.jmh.annotations.Param;
import org.openjdk.jmh.annotations.Scope;
import org.openjdk.jmh.annotations.Setup;
import org.openjdk.jmh.annotations.State;
import org.openjdk.jmh.annotations.TearDown;
import org.openjdk.jmh.annotations.Threads;
import org.openjdk.jmh.annotations.Warmup;
import org.openjdk.jmh.infra.ThreadParams;

/**
 * Measures reads and writes of 1 KiB for a choice of N, R and W. The fork runs N real nodes, with
 * sockets, synced disks and strict quorums. Each JMH thread is a client.
 *
 * <p>Run from {@code benchmarks.jar}, each combination of parameters gets its own fork. A fork
 * needs most of a minute to warm up, so {@link QuorumsCommand} instead sends one fork a case for
 * each iteration.
 */
@State(Scope.Thread)
@BenchmarkMode(Mode.Throughput)
@OutputTimeUnit(TimeUnit.SECONDS)
@Warmup(iterations = 9, time = 5)
@Measurement(iterations = 5, time = 4)
@Threads(32)
@Fork(
        value = 1,
        jvmArgsPrepend = {
            ForkFlags.OPEN_NIO,
            ForkFlags.EXPORT_NIO,
            ForkFlags.NATIVE,
            ForkFlags.UNSAFE,
            ForkFlags.NO_BASE64_INTRINSICS
        },
        jvmArgs = {"-XX:+UseG1GC", "-Xmx1g"})
public class QuorumBenchmark {

    static final String DEFAULT_RATE = "600";

    private static final int WRITES_PER_READ_BACK = 4;

    @Param public Scenario scenario = Scenario.LOOPBACK;

    /** The replica count, read quorum and write quorum, as N/R/W. */
    @Param({"3/1/1", "3/2/2", "3/3/3"})
    public String nrw = "";

    @Param public QuorumWorkload workload = QuorumWorkload.READ;

    /** The target rate of the paced workload, in read-write pairs per second over all clients. */
    @Param(DEFAULT_RATE)
    public int rate;

    private final @Nullable Integer feedPort = Integer.getInteger(CaseFeed.PORT_PROPERTY);
    private List<QuorumSetting> settings = List.of();
    private @Nullable QuorumCase currentCase;
    private int iteration = -1;
    private int writes;
    private @Nullable InProcessClient client;

    /** The counts that JMH reports beside the score. */
    @State(Scope.Thread)
    @AuxCounters(AuxCounters.Type.EVENTS)
    public static class Counters {
        public long succeeded;
        public long failed;
        public long freshReads;
        public long staleReads;
    }

    @Setup
    public void loadCases() {
        if (rate < 1) {
            throw new IllegalArgumentException("rate must be at least 1, not " + rate);
        }
        // A fork that is sent its cases gets all their settings, so that it can load their keys.
        settings =
                feedPort == null
                        ? List.of(QuorumSetting.parse(nrw))
                        : Stream.of(nrw.split(" ", -1)).map(QuorumSetting::parse).toList();
    }

    /** Runs in every thread, because JMH's threads would spin while one sets up shared state. */
    @Setup(Level.Iteration)
    public void nextCase(ThreadParams thread)
            throws StartException, InterruptedException, IOException {
        iteration++;
        currentCase =
                feedPort == null
                        ? new QuorumCase(scenario, settings.getFirst(), workload)
                        : CaseFeed.await(feedPort, iteration);
        // Spreads the clients' read-backs evenly over time.
        writes = thread.getThreadIndex();
        int n = currentCase().setting().n();
        InProcessCluster cluster =
                InProcessCluster.shared(
                        n, settings.stream().filter(setting -> setting.n() == n).toList());
        cluster.setScenario(currentCase().scenario());
        client = new InProcessClient(cluster, thread.getThreadIndex(), thread.getThreadCount());
    }

    @TearDown
    public void stop() {
        InProcessCluster.closeShared();
    }

    @Benchmark
    public void requests(Counters counters, ThreadParams thread) throws InterruptedException {
        QuorumSetting setting = currentCase().setting();
        switch (currentCase().workload()) {
            case READ -> recordOutcome(client().read(setting.readQuorum()), counters);
            case WRITE -> recordOutcome(client().write(setting.writeQuorum()), counters);
            case PACED -> {
                awaitTimeSlot(thread);
                timeReadAndWrite(setting, counters);
            }
        }
    }

    private void timeReadAndWrite(QuorumSetting setting, Counters counters)
            throws InterruptedException {
        long start = System.nanoTime();
        if (recordOutcome(client().read(setting.readQuorum()), counters)) {
            LatencyProfiler.record(LatencyProfiler.READ, System.nanoTime() - start);
        }
        start = System.nanoTime();
        if (!recordOutcome(client().write(setting.writeQuorum()), counters)) {
            return;
        }
        LatencyProfiler.record(LatencyProfiler.WRITE, System.nanoTime() - start);
        if (writes++ % WRITES_PER_READ_BACK == 0) {
            switch (client().readBack(setting)) {
                case FRESH -> counters.freshReads++;
                case STALE -> counters.staleReads++;
                case FAILED -> recordOutcome(false, counters);
            }
        }
    }

    /**
     * Clients send in evenly spaced time slots. A client that is still waiting for a response skips
     * its slot.
     */
    private void awaitTimeSlot(ThreadParams thread) {
        long intervalNanos = Math.max(1, TimeUnit.SECONDS.toNanos(1) / rate);
        long now = System.nanoTime();
        long dueNanos =
                now
                        + Math.floorMod(
                                intervalNanos * thread.getThreadIndex() - now,
                                intervalNanos * thread.getThreadCount());
        for (long remainingNanos = dueNanos - now;
                remainingNanos > 0;
                remainingNanos = dueNanos - System.nanoTime()) {
            LockSupport.parkNanos(remainingNanos);
        }
    }

    private boolean recordOutcome(boolean succeeded, Counters counters) {
        if (succeeded) {
            counters.succeeded++;
        } else if (feedPort != null) {
            counters.failed++;
        } else {
            // JMH's score would count a failed request as a success. Only QuorumsCommand corrects
            // for that, so a standalone run must fail.
            throw new IllegalStateException("a request failed in " + currentCase().encode());
        }
        return succeeded;
    }

    private QuorumCase currentCase() {
        return Objects.requireNonNull(currentCase);
    }

    private InProcessClient client() {
        return Objects.requireNonNull(client);
    }
}
