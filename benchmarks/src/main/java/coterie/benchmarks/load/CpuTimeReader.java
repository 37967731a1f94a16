package coterie.benchmarks.load;

import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.function.Supplier;

/**
 * Reads the user and kernel CPU time of local processes, at the kernel's accounting resolution of
 * 10 ms.
 *
 * @param pids the process ids; empty if they are unknown or the processes are remote
 * @param excludedTime supplies the cumulative CPU time to subtract
 */
public record CpuTimeReader(List<Long> pids, Supplier<Duration> excludedTime) {

    /** Excludes no CPU time. */
    public CpuTimeReader(List<Long> pids) {
        this(pids, () -> Duration.ZERO);
    }

    public static CpuTimeReader ofThisProcess() {
        return new CpuTimeReader(List.of(ProcessHandle.current().pid()));
    }

    /**
     * Returns the total CPU time so far, or empty if there are no processes or one cannot be read.
     */
    public Optional<Duration> totalCpuTime() {
        Duration sum = Duration.ZERO;
        for (long pid : pids) {
            Optional<Duration> used =
                    ProcessHandle.of(pid).flatMap(process -> process.info().totalCpuDuration());
            if (used.isEmpty()) {
                return Optional.empty();
            }
            sum = sum.plus(used.get());
        }
        return pids.isEmpty() ? Optional.empty() : Optional.of(sum.minus(excludedTime.get()));
    }
}
