package coterie.benchmarks.components;

import coterie.benchmarks.harness.ForkFlags;
import java.util.concurrent.TimeUnit;
import org.openjdk.jmh.annotations.BenchmarkMode;
import org.openjdk.jmh.annotations.Fork;
import org.openjdk.jmh.annotations.Measurement;
import org.openjdk.jmh.annotations.Mode;
import org.openjdk.jmh.annotations.OutputTimeUnit;
import org.openjdk.jmh.annotations.Warmup;

/** The JMH options of the benchmarks that use a disk or a socket. */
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
abstract class IoBenchmark {}
