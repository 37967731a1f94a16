package coterie.benchmarks.micro;

import coterie.storage.version.CausalContext;
import coterie.storage.version.Sibling;
import coterie.storage.version.Siblings;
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

/** Measures operations on siblings: a write that supersedes them, and a merge of two replicas. */
@State(Scope.Thread)
@BenchmarkMode(Mode.AverageTime)
@OutputTimeUnit(TimeUnit.NANOSECONDS)
@Warmup(iterations = 3, time = 1)
@Measurement(iterations = 5, time = 1)
@Fork(1)
public class SiblingsBenchmark {
    /** The number of concurrent values. */
    @Param({"1", "3", "20"})
    public int siblings;

    private Siblings current = Siblings.NONE;
    private Siblings stale = Siblings.NONE;
    private CausalContext context = CausalContext.EMPTY;
    private Sibling newSibling = SiblingFixtures.sibling(1, 1);

    /** Creates a replica with all the siblings, and a stale replica that lacks the last one. */
    @Setup
    public void createReplicas() {
        stale = SiblingFixtures.siblings(siblings - 1);
        current = SiblingFixtures.siblings(siblings);
        context = current.context();
        newSibling = SiblingFixtures.sibling(siblings + 1, siblings + 1);
    }

    /** A write that supersedes all siblings. */
    @Benchmark
    public Siblings writeThatCoversAll() {
        return current.write(context, newSibling);
    }

    /** Merges into a replica that lacks one sibling. */
    @Benchmark
    public Siblings mergeOfOneMore() {
        return stale.merge(current);
    }

    /** Merges two equal replicas, which is the common case. */
    @Benchmark
    public Siblings mergeOfEquals() {
        return current.merge(current);
    }
}
