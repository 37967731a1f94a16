package coterie.benchmarks.components;

import coterie.benchmarks.harness.ForkFlags;
import java.io.IOException;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;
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
import org.openjdk.jmh.annotations.Warmup;

/**
 * Measures 1 KiB writes to a shard, with keys from all over the store. Writes are issued in
 * concurrent groups, and each group waits for the previous one.
 */
@State(Scope.Thread)
@BenchmarkMode(Mode.AverageTime)
@OutputTimeUnit(TimeUnit.MICROSECONDS)
@Warmup(iterations = 2, time = 1)
@Measurement(iterations = 3, time = 1)
@Fork(
        value = 1,
        jvmArgsPrepend = {
            ForkFlags.OPEN_NIO,
            ForkFlags.EXPORT_NIO,
            ForkFlags.NATIVE,
            ForkFlags.UNSAFE
        })
public class ShardWriteBenchmark {
    /**
     * How many writes are in progress at once; the next begin when all of them are acknowledged.
     */
    @Param({"1", "8", "32", "128", "512"})
    public int together;

    /** Whether they are synced before they are acknowledged. */
    @Param({"true", "false"})
    public boolean synced;

    private @Nullable TempShard shard;

    /** Made by JMH. */
    public ShardWriteBenchmark() {}

    /** Makes the shard. */
    @Setup
    public void createShard() throws IOException, InterruptedException {
        shard = TempShard.create(synced);
    }

    /** Deletes it. */
    @TearDown
    public void deleteShard() throws IOException, InterruptedException {
        requireShard().close();
    }

    /** A group. */
    @Benchmark
    public void write() throws InterruptedException {
        requireShard().write(together);
    }

    private TempShard requireShard() {
        TempShard current = shard;
        if (current == null) {
            throw new IllegalStateException("no shard was made");
        }
        return current;
    }
}
