package coterie.benchmarks.micro;

import coterie.storage.binary.MalformedException;
import coterie.storage.binary.Output;
import coterie.storage.codec.RecordCodec;
import coterie.storage.row.StoredRecord;
import java.nio.ByteBuffer;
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

/** Measures encoding and decoding a stored record, including its checksum. */
@State(Scope.Thread)
@BenchmarkMode(Mode.AverageTime)
@OutputTimeUnit(TimeUnit.NANOSECONDS)
@Warmup(iterations = 3, time = 1)
@Measurement(iterations = 5, time = 1)
@Fork(1)
public class RecordCodecBenchmark {
    private static final int REPLICA_COUNT = 3;

    /** How many values of 1 KiB the record holds. */
    @Param({"1", "3"})
    public int siblings;

    private final Output out = new Output();
    private StoredRecord stored =
            new StoredRecord(SiblingFixtures.siblings(1), REPLICA_COUNT, null, true);
    private ByteBuffer bytes = ByteBuffer.allocateDirect(0);

    /** Encodes the record into an off-heap buffer, like LMDB's memory map. */
    @Setup
    public void createRecord() {
        stored = new StoredRecord(SiblingFixtures.siblings(siblings), REPLICA_COUNT, null, true);
        out.clear();
        RecordCodec.encode(out, stored);
        bytes = ByteBuffer.allocateDirect(out.size()).put(out.array(), 0, out.size()).flip();
    }

    @Benchmark
    public int encode() {
        out.clear();
        RecordCodec.encode(out, stored);
        return out.size();
    }

    @Benchmark
    public StoredRecord decode() throws MalformedException {
        return RecordCodec.decode(bytes);
    }
}
