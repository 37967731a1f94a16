package coterie.benchmarks.load;

import java.io.IOException;
import java.lang.management.ManagementFactory;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Arrays;
import java.util.List;

/** The flags that a JVM was started with. */
public final class JvmFlags {
    private JvmFlags() {}

    /**
     * Returns the flags of the first process whose flags can be read, or else those of this
     * process. Agents and flight recordings are omitted, because two processes cannot share their
     * port or file.
     */
    public static List<String> ofFirstReadableProcess(List<Long> pids) {
        return pids.stream()
                .map(JvmFlags::of)
                .filter(flags -> !flags.isEmpty())
                .findFirst()
                .orElseGet(() ->
                        withoutAgentsOrRecordings(
                                ManagementFactory.getRuntimeMXBean().getInputArguments()));
    }

    private static List<String> of(long pid) {
        try {
            // ProcessHandle omits the arguments if they include a long class path.
            String line =
                    Files.readString(
                            Path.of("/proc", Long.toString(pid), "cmdline"),
                            StandardCharsets.UTF_8);
            return extractFlags(Arrays.asList(line.split("\0")));
        } catch (IOException e) {
            return List.of();
        }
    }

    /** Extracts the flags between the program name and {@code -cp}. */
    static List<String> extractFlags(List<String> commandLine) {
        int end = commandLine.indexOf("-cp");
        return end < 1 ? List.of() : withoutAgentsOrRecordings(commandLine.subList(1, end));
    }

    private static List<String> withoutAgentsOrRecordings(List<String> flags) {
        return flags.stream()
                .filter(flag -> !flag.startsWith("-agent") && !flag.startsWith("-javaagent"))
                .filter(flag -> !flag.contains("FlightRecord"))
                .toList();
    }
}
