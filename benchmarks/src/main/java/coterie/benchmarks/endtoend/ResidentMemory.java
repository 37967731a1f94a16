package coterie.benchmarks.endtoend;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;

/**
 * The resident memory of a process, as Linux reports it.
 *
 * @param anonymousMiB the heap and other memory of the process
 * @param fileMiB mapped files, which the kernel can evict
 */
record ResidentMemory(long anonymousMiB, long fileMiB) {

    /** Returns zeros if the process has exited, or the system has no {@code /proc}. */
    static ResidentMemory of(long pid) {
        try {
            List<String> status = Files.readAllLines(Path.of("/proc/" + pid + "/status"));
            return new ResidentMemory(mib(status, "RssAnon:"), mib(status, "RssFile:"));
        } catch (IOException _) {
            return new ResidentMemory(0, 0);
        }
    }

    long totalMiB() {
        return anonymousMiB + fileMiB;
    }

    private static long mib(List<String> status, String field) {
        return status.stream()
                .filter(line -> line.startsWith(field))
                .mapToLong(line -> Long.parseLong(line.replaceAll("\\D", "")) >> 10)
                .sum();
    }
}
