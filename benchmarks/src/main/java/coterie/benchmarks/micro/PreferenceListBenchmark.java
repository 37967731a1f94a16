package coterie.benchmarks.micro;

import coterie.ring.Key;
import coterie.ring.Member;
import coterie.ring.NodeId;
import coterie.ring.Partitioner;
import coterie.ring.PreferenceList;
import coterie.ring.Ring;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.concurrent.TimeUnit;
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
import org.openjdk.jmh.annotations.Warmup;

/** Measures looking up the replicas of a key. */
@State(Scope.Thread)
@BenchmarkMode(Mode.AverageTime)
@OutputTimeUnit(TimeUnit.NANOSECONDS)
@Warmup(iterations = 3, time = 1)
@Measurement(iterations = 5, time = 1)
@Fork(1)
public class PreferenceListBenchmark {
    private static final Partitioner PARTITIONER = new Partitioner(64);
    private static final int KEYS = 1 << 12;
    private static final int REPLICA_COUNT = 3;

    /** How many members the ring has. */
    @Param({"3", "9"})
    public int members;

    private final Key[] keys = new Key[KEYS];
    private Ring ring = Ring.initial(List.of(Member.of(new NodeId("n1"))), 64);
    private int next;

    /** Called by JMH. */
    public PreferenceListBenchmark() {}

    @Setup
    public void createRingAndKeys() {
        List<Member> initialMembers = new ArrayList<>();
        for (int i = 1; i <= members; i++) {
            initialMembers.add(Member.of(new NodeId("n" + i)));
        }
        ring = Ring.initial(initialMembers, PARTITIONER.partitions());
        for (int i = 0; i < KEYS; i++) {
            keys[i] =
                    Key.of(
                            "benchmark",
                            String.format(Locale.ROOT, "user%012d", i)
                                    .getBytes(StandardCharsets.US_ASCII));
        }
    }

    /** Looks up the preference list of a key whose hash is already computed. */
    @Benchmark
    public PreferenceList list() {
        return ring.preferenceList(PARTITIONER.of(keys[next++ & (KEYS - 1)]), REPLICA_COUNT);
    }
}
