package coterie.benchmarks.quorums;

import coterie.benchmarks.harness.ForkFlags;
import coterie.replication.api.Quorum;
import coterie.server.StartException;
import java.io.IOException;
import java.util.Locale;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;
import org.openjdk.jmh.annotations.AuxCounters;
import org.openjdk.jmh.annotations.Benchmark;
import org.openjdk.jmh.annotations.BenchmarkMode;
import org.openjdk.jmh.annotations.Fork;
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
import org.openjdk.jmh.infra.BenchmarkParams;
import org.openjdk.jmh.infra.ThreadParams;

/**
 * The JMH benchmark of 1 KiB reads and writes with a given quorum, over the sockets and disks of a
 * whole cluster in this process. {@code ./coterie bench prices} runs it for each setting and
 * collects the results.
 */
@State(Scope.Benchmark)
@BenchmarkMode({Mode.Throughput, Mode.SampleTime})
@OutputTimeUnit(TimeUnit.MILLISECONDS)
@Warmup(iterations = 1, time = 2)
@Measurement(iterations = 3, time = 2)
@Threads(8)
@Fork(
        value = 1,
        jvmArgsPrepend = {
            ForkFlags.OPEN_NIO,
            ForkFlags.EXPORT_NIO,
            ForkFlags.NATIVE,
            ForkFlags.UNSAFE,
            ForkFlags.NO_BASE64_INTRINSICS
        })
public class RequestTypeBenchmark {
    /** The number of nodes. */
    @Param("3")
    public int nodes;

    /** The latency between nodes, as a {@link LatencyProfile#label}. */
    @Param("none")
    public String links = "none";

    /** The fault of the last node. */
    @Param({"QUIET", "SLOW", "DEAD"})
    public NodeCondition fault = NodeCondition.QUIET;

    /** Whether writes are synced before they are acknowledged. */
    @Param({"true", "false"})
    public boolean synced;

    /** Whether fallback nodes count towards the quorum (sloppy) or not (strict). */
    @Param({"STRICT", "SLOPPY"})
    public Quorum.Kind quorum = Quorum.Kind.STRICT;

    /** N and the number of required responses. */
    @Param({"1/1", "3/1", "3/2", "3/3"})
    public String replicas = "3/1";

    private QuorumSize quorumSize = new QuorumSize(3, 1);
    private @Nullable InProcessCluster cluster;

    /** Called by JMH. */
    public RequestTypeBenchmark() {}

    /** Reuses the shared cluster if it has the same setup. */
    @Setup
    public void startCluster() throws StartException, InterruptedException, IOException {
        quorumSize = QuorumSize.parse(replicas);
        cluster =
                InProcessCluster.shared(
                        new ClusterSetup(
                                nodes,
                                LatencyProfile.fromLabel(links.toLowerCase(Locale.ROOT)),
                                fault,
                                synced),
                        QuorumSetting.COST_TABLE_SETTINGS);
    }

    /** A fork cannot exit while nodes run. Without forks, the next case reuses the cluster. */
    @TearDown
    public void stop(BenchmarkParams params) {
        if (params.getForks() > 0) {
            InProcessCluster.closeShared();
        }
    }

    /** One client. */
    @State(Scope.Thread)
    @AuxCounters(AuxCounters.Type.OPERATIONS)
    public static class Caller {
        /** How many requests failed. */
        public long failed;

        private @Nullable InProcessClient client;

        /** Called by JMH. */
        public Caller() {}

        @Setup
        public void createClient(RequestTypeBenchmark benchmark, ThreadParams threads) {
            InProcessCluster cluster = benchmark.cluster;
            if (cluster != null) {
                client =
                        new InProcessClient(
                                cluster, threads.getThreadIndex(), threads.getThreadCount());
            }
        }

        private void count(boolean succeeded) {
            if (!succeeded) {
                failed++;
            }
        }

        private InProcessClient client() {
            InProcessClient current = client;
            if (current == null) {
                throw new IllegalStateException("no client yet");
            }
            return current;
        }
    }

    @Benchmark
    public void read(Caller caller) throws InterruptedException {
        caller.count(caller.client().read(quorumSize, quorum));
    }

    @Benchmark
    public void write(Caller caller) throws InterruptedException {
        caller.count(caller.client().write(quorumSize, quorum));
    }

    @Benchmark
    public void strongRead(Caller caller) throws InterruptedException {
        caller.count(caller.client().sendStrongRequest(false));
    }

    @Benchmark
    public void strongWrite(Caller caller) throws InterruptedException {
        caller.count(caller.client().sendStrongRequest(true));
    }

    @Benchmark
    public void sessionRead(Caller caller) throws InterruptedException {
        caller.count(caller.client().read(QuorumSize.MAJORITY_OF_THREE, Quorum.Kind.SESSION));
    }

    /** A write in a session, with its context. */
    @Benchmark
    public void sessionWrite(Caller caller) throws InterruptedException {
        caller.count(caller.client().write(QuorumSize.MAJORITY_OF_THREE, Quorum.Kind.SESSION));
    }

    /** A snapshot of two strong keys. */
    @Benchmark
    public void snapshot(Caller caller) throws InterruptedException {
        caller.count(caller.client().sendMultiKeyRequest(false));
    }

    /** A transaction that writes two strong keys. */
    @Benchmark
    public void transaction(Caller caller) throws InterruptedException {
        caller.count(caller.client().sendMultiKeyRequest(true));
    }
}
