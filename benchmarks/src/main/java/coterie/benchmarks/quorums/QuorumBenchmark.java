package coterie.benchmarks.quorums;

import coterie.benchmarks.harness.ForkFlags;
import coterie.replication.api.Quorum;
import coterie.server.StartException;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Objects;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.locks.LockSupport;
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
 * needs most of a minute to warm up, so {@link QuorumsCommand} instead passes a schedule that
 * assigns a case to each iteration.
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
        jvmArgs = {"-XX:+UseZGC", "-Xmx1g"})
public class QuorumBenchmark {

    /** The system property that names a file with one {@link QuorumCase} for each iteration. */
    static final String SCHEDULE_PROPERTY = "coterie.quorums.schedule";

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

    private final @Nullable String scheduleFile = System.getProperty(SCHEDULE_PROPERTY);
    private List<QuorumCase> cases = List.of();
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
    public void loadCases() throws IOException {
        if (rate < 1) {
            throw new IllegalArgumentException("rate must be at least 1, not " + rate);
        }
        cases =
                scheduleFile == null
                        ? List.of(new QuorumCase(scenario, QuorumSetting.parse(nrw), workload))
                        : Files.readAllLines(Path.of(scheduleFile)).stream()
                                .map(QuorumCase::parse)
                                .toList();
    }

    /** Runs in every thread, because JMH's threads would spin while one sets up shared state. */
    @Setup(Level.Iteration)
    public void nextCase(ThreadParams thread)
            throws StartException, InterruptedException, IOException {
        iteration++;
        // Spreads the clients' read-backs evenly over time.
        writes = thread.getThreadIndex();
        int n = currentCase().setting().n();
        List<QuorumSetting> settings =
                cases.stream()
                        .map(QuorumCase::setting)
                        .filter(setting -> setting.n() == n)
                        .toList();
        InProcessCluster cluster =
                InProcessCluster.shared(
                        new ClusterSetup(n, LatencyProfile.NONE, NodeCondition.QUIET, true),
                        settings);
        currentCase().scenario().applyTo(cluster);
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
            case READ ->
                    recordOutcome(
                            client().read(setting.readQuorum(), Quorum.Kind.STRICT), counters);
            case WRITE ->
                    recordOutcome(
                            client().write(setting.writeQuorum(), Quorum.Kind.STRICT), counters);
            case PACED -> {
                awaitTimeSlot(thread);
                timeReadAndWrite(setting, counters);
            }
        }
    }

    private void timeReadAndWrite(QuorumSetting setting, Counters counters)
            throws InterruptedException {
        long start = System.nanoTime();
        if (recordOutcome(client().read(setting.readQuorum(), Quorum.Kind.STRICT), counters)) {
            LatencyProfiler.record(LatencyProfiler.READ, System.nanoTime() - start);
        }
        start = System.nanoTime();
        if (!recordOutcome(client().write(setting.writeQuorum(), Quorum.Kind.STRICT), counters)) {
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
        } else if (scheduleFile != null) {
            counters.failed++;
        } else {
            // JMH's score would count a failed request as a success. Only QuorumsCommand corrects
            // for that, so a standalone run must fail.
            throw new IllegalStateException("a request failed in " + currentCase().encode());
        }
        return succeeded;
    }

    private QuorumCase currentCase() {
        return cases.get(iteration % cases.size());
    }

    private InProcessClient client() {
        return Objects.requireNonNull(client);
    }
}
