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
 * @param uncounted the CPU time so far that is to be excluded
 */
public record CpuTime(List<Long> pids, Supplier<Duration> uncounted) {

    /** All of their time. */
    public CpuTime(List<Long> pids) {
        this(pids, () -> Duration.ZERO);
    }

    /** That of the program itself. */
    public static CpuTime ofThisProcess() {
        return new CpuTime(List.of(ProcessHandle.current().pid()));
    }

    /** The sum over the processes; nothing where one of them cannot be read, or there is none. */
    public Optional<Duration> used() {
        Duration sum = Duration.ZERO;
        for (long pid : pids) {
            Optional<Duration> used =
                    ProcessHandle.of(pid).flatMap(process -> process.info().totalCpuDuration());
            if (used.isEmpty()) {
                return Optional.empty();
            }
            sum = sum.plus(used.get());
        }
        return pids.isEmpty() ? Optional.empty() : Optional.of(sum.minus(uncounted.get()));
    }
}
