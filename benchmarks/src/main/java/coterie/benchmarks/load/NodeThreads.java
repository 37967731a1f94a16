package coterie.benchmarks.load;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.stream.Stream;

/**
 * The event-loop and storage threads of the nodes in a process, as Linux reports them; empty on
 * other systems. Garbage collector and JIT compiler threads serve all nodes and are excluded.
 *
 * @param tasks the threads' directories under {@code /proc}
 */
record NodeThreads(List<Path> tasks) {
    static final NodeThreads NONE = new NodeThreads(List.of());

    /** Lists the current node threads of a process. */
    static NodeThreads of(long pid) {
        try (Stream<Path> entries = Files.list(Path.of("/proc", Long.toString(pid), "task"))) {
            return new NodeThreads(entries.filter(NodeThreads::isNodeThread).toList());
        } catch (IOException _) {
            return NONE;
        }
    }

    private static boolean isNodeThread(Path task) {
        String name = read(task.resolve("comm"), "");
        return name.startsWith("vert.x-") || name.startsWith("shard-");
    }

    /** Returns the threads that are not in the earlier listing. */
    NodeThreads startedSince(NodeThreads earlier) {
        return new NodeThreads(
                tasks.stream().filter(task -> !earlier.tasks.contains(task)).toList());
    }

    /** Returns the total CPU time of the threads that are still alive. */
    Duration cpuTime() {
        return Duration.ofNanos(
                tasks.stream()
                        .map(task -> read(task.resolve("schedstat"), "0").split(" ", 2)[0])
                        .mapToLong(Long::parseLong)
                        .sum());
    }

    private static String read(Path file, String valueIfExited) {
        try {
            return Files.readString(file);
        } catch (IOException _) {
            return valueIfExited;
        }
    }
}
