package coterie.benchmarks.components;

import coterie.storage.row.RecordLookup;
import java.io.IOException;
import org.jspecify.annotations.Nullable;
import org.openjdk.jmh.annotations.Benchmark;
import org.openjdk.jmh.annotations.Scope;
import org.openjdk.jmh.annotations.Setup;
import org.openjdk.jmh.annotations.State;
import org.openjdk.jmh.annotations.TearDown;

/** Measures a 1 KiB read from a shard whose data is in the page cache. */
@State(Scope.Thread)
public class ShardReadBenchmark extends IoBenchmark {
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
