package coterie.benchmarks.components;

import coterie.benchmarks.harness.ForkFlags;
import coterie.storage.RecordLookup;
import java.io.IOException;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;
import org.openjdk.jmh.annotations.Benchmark;
import org.openjdk.jmh.annotations.BenchmarkMode;
import org.openjdk.jmh.annotations.Fork;
import org.openjdk.jmh.annotations.Measurement;
import org.openjdk.jmh.annotations.Mode;
import org.openjdk.jmh.annotations.OutputTimeUnit;
import org.openjdk.jmh.annotations.Scope;
import org.openjdk.jmh.annotations.Setup;
import org.openjdk.jmh.annotations.State;
import org.openjdk.jmh.annotations.TearDown;
import org.openjdk.jmh.annotations.Warmup;

/** Measures a 1 KiB read from a shard whose data is in the page cache. */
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
public class ShardReadBenchmark {
    private @Nullable TempShard shard;

    /** Called by JMH. */
    public ShardReadBenchmark() {}

    @Setup
    public void createShard() throws IOException, InterruptedException {
        shard = TempShard.create(false);
    }

    @TearDown
    public void deleteShard() throws IOException, InterruptedException {
        requireShard().close();
    }

    /** Reads a random key. */
    @Benchmark
    public @Nullable RecordLookup read() throws InterruptedException {
        return requireShard().read();
    }

    private TempShard requireShard() {
        TempShard current = shard;
        if (current == null) {
            throw new IllegalStateException("the shard has not been created");
        }
        return current;
    }
}
