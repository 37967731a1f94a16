package coterie.benchmarks.components;

import java.io.IOException;
import org.jspecify.annotations.Nullable;
import org.openjdk.jmh.annotations.Benchmark;
import org.openjdk.jmh.annotations.Param;
import org.openjdk.jmh.annotations.Scope;
import org.openjdk.jmh.annotations.Setup;
import org.openjdk.jmh.annotations.State;
import org.openjdk.jmh.annotations.TearDown;

/**
 * Measures 1 KiB writes to a shard, with keys from all over the store. Writes are issued in
 * concurrent groups, and each group waits for the previous one.
 */
@State(Scope.Thread)
public class ShardWriteBenchmark extends IoBenchmark {
    /** The number of concurrent writes in a group. */
    @Param({"1", "8", "32", "128", "512"})
    public int together;

    /** Whether writes are synced to disk before they are acknowledged. */
    @Param({"true", "false"})
    public boolean synced;

    private @Nullable TempShard shard;

    /** Called by JMH. */
    public ShardWriteBenchmark() {}

    @Setup
    public void createShard() throws IOException, InterruptedException {
        shard = TempShard.create(synced);
    }

    @TearDown
    public void deleteShard() throws IOException, InterruptedException {
        requireShard().close();
    }

    /** Issues one group of writes and waits until all are acknowledged. */
    @Benchmark
    public void write() throws InterruptedException {
        requireShard().write(together);
    }

    private TempShard requireShard() {
        TempShard current = shard;
        if (current == null) {
            throw new IllegalStateException("the shard has not been created");
        }
        return current;
    }
}
