package coterie.benchmarks.harness;

import coterie.cli.command.BuildVersion;
import coterie.simulator.command.GitCommit;
import java.io.IOException;
import java.lang.management.ManagementFactory;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.time.temporal.ChronoUnit;
import java.util.List;
import java.util.Locale;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/**
 * Describes the machine, build and command of a benchmark, so that its results can be interpreted
 * later.
 */
final class RunMetadata {

    private RunMetadata() {}

    /**
     * Returns one line for each property.
     *
     * @param command the command line that started the benchmark
     */
    static List<String> of(String command) throws IOException, InterruptedException {
        Runtime runtime = Runtime.getRuntime();
        return List.of(
                "command: " + command,
                "version: " + BuildVersion.current(),
                "commit: " + GitCommit.current(),
                "date: " + Instant.now().truncatedTo(ChronoUnit.MINUTES),
                "took: "
                        + Duration.ofMillis(ManagementFactory.getRuntimeMXBean().getUptime())
                                .toSeconds()
                        + " s",
                String.format(
                        Locale.ROOT,
                        "machine: %d cores (%s), %s %s, load average %.1f at the end",
                        runtime.availableProcessors(),
                        cpuModel(),
                        System.getProperty("os.name"),
                        System.getProperty("os.version"),
                        ManagementFactory.getOperatingSystemMXBean().getSystemLoadAverage()),
                "temporary directory on: " + fileSystem(),
                String.format(
                        Locale.ROOT,
                        "JVM: %s %s, collector %s, heap up to %d MiB",
                        System.getProperty("java.vm.vendor"),
                        System.getProperty("java.runtime.version"),
                        ManagementFactory.getGarbageCollectorMXBeans().stream()
                                .map(bean -> bean.getName().split(" ", -1)[0])
                                .distinct()
                                .collect(Collectors.joining(", ")),
                        runtime.maxMemory() >> 20),
                "JVM flags: " + flags());
    }

    /** Returns the JVM flags that affect performance, omitting those that only grant access. */
    private static String flags() {
        return ManagementFactory.getRuntimeMXBean().getInputArguments().stream()
                .filter(flag -> flag.startsWith("-XX:") || flag.startsWith("-ea"))
                .collect(Collectors.joining(" "));
    }

    private static String cpuModel() {
        try (Stream<String> lines = Files.lines(Path.of("/proc/cpuinfo"), StandardCharsets.UTF_8)) {
            return lines.filter(line -> line.startsWith("model name"))
                    .map(line -> line.substring(line.indexOf(':') + 1).strip())
                    .findFirst()
                    .orElseGet(() -> System.getProperty("os.arch"));
        } catch (IOException e) {
            return System.getProperty("os.arch");
        }
    }

    private static String fileSystem() {
        Path directory = Path.of(System.getProperty("java.io.tmpdir"));
        try {
            return Files.getFileStore(directory).type();
        } catch (IOException e) {
            return "an unknown file system";
        }
    }
}
