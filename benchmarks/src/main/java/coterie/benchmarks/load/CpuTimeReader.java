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
 * @param excludedTime the CPU time so far that is to be excluded
 */
public record CpuTimeReader(List<Long> pids, Supplier<Duration> excludedTime) {

    /** All of their time. */
    public CpuTimeReader(List<Long> pids) {
        this(pids, () -> Duration.ZERO);
    }

    /** That of the program itself. */
    public static CpuTimeReader ofThisProcess() {
        return new CpuTimeReader(List.of(ProcessHandle.current().pid()));
    }

    /** The sum over the processes; nothing where one of them cannot be read, or there is none. */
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
