package coterie.benchmarks.harness;

import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.stream.Stream;

/**
 * A reading of the Linux counters that reveal a disturbed measurement. Other systems give zeros.
 *
 * @param ticks the time of all cores since boot
 * @param stolenTicks the part of it that the host of this virtual machine took
 * @param compilerNanos the CPU time of the JIT compilers of this process and its descendants
 */
record CpuCounters(long nanoTime, long ticks, long stolenTicks, long compilerNanos) {
    /** In /proc/stat. The fields after it repeat time that earlier ones include. */
    private static final int STEAL_FIELD = 8;

    static CpuCounters read() {
        ProcessHandle self = ProcessHandle.current();
        return parse(
                System.nanoTime(),
                readOrElse(Path.of("/proc/stat"), "cpu 0"),
                Stream.concat(Stream.of(self), self.descendants())
                        .mapToLong(CpuCounters::compilerNanosOf)
                        .sum());
    }

    static CpuCounters parse(long nanoTime, String stat, long compilerNanos) {
        List<Long> fields =
                Stream.of(stat.split("\\s+", -1))
                        .skip(1)
                        .limit(STEAL_FIELD)
                        .map(Long::valueOf)
                        .toList();
        long ticks = fields.stream().mapToLong(Long::longValue).sum();
        return new CpuCounters(nanoTime, ticks, fields.getLast(), compilerNanos);
    }

    /** As a percentage of all cores. */
    double stolenPercentSince(CpuCounters earlier) {
        return 100.0 * (stolenTicks - earlier.stolenTicks) / Math.max(1, ticks - earlier.ticks);
    }

    /** As a percentage of one core. A thread that exits lowers the sum, and counts as activity. */
    double compilerPercentSince(CpuCounters earlier) {
        return 100.0
                * Math.abs(compilerNanos - earlier.compilerNanos)
                / Math.max(1, nanoTime - earlier.nanoTime);
    }

    private static long compilerNanosOf(ProcessHandle process) {
        try (Stream<Path> tasks = Files.list(Path.of("/proc/" + process.pid(), "task"))) {
            return tasks.filter(task -> readOrElse(task.resolve("comm"), "").contains(" Compiler"))
                    .map(task -> readOrElse(task.resolve("schedstat"), "0").split(" ", 2)[0])
                    .mapToLong(Long::parseLong)
                    .sum();
        } catch (IOException | UncheckedIOException _) {
            return 0;
        }
    }

    private static String readOrElse(Path file, String missing) {
        try {
            return Files.readString(file);
        } catch (IOException _) {
            return missing;
        }
    }
}
