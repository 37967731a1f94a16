package coterie.benchmarks.endtoend;

import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.concurrent.Executors;
import java.util.concurrent.ScheduledExecutorService;
import java.util.concurrent.TimeUnit;

/**
 * A Linux control group that limits the memory of its processes, including the page cache. It is
 * created below this program's own group, and removed when its last process has ended.
 */
final class MemoryLimit implements AutoCloseable {
    private static final Path ROOT = Path.of("/sys/fs/cgroup");

    /**
     * Exists only under cgroup v2, which has one hierarchy for all resources. In v1, memory has its
     * own hierarchy.
     */
    private static final Path CGROUP_V2_MARKER = ROOT.resolve("cgroup.controllers");

    private static final int MAX_DELETE_ATTEMPTS = 50;
    private static final long PAUSE_MILLIS = 100;

    private final Path group;
    private final boolean isCgroupV2;
    private final ScheduledExecutorService adjuster = Executors.newSingleThreadScheduledExecutor();

    private MemoryLimit(Path group, boolean isCgroupV2) {
        this.group = group;
        this.isCgroupV2 = isCgroupV2;
    }

    /**
     * Creates a control group without a limit.
     *
     * @throws IOException if the system does not permit it
     */
    static MemoryLimit create() throws IOException {
        boolean isCgroupV2 = Files.exists(CGROUP_V2_MARKER);
        Path parent =
                (isCgroupV2 ? ROOT : ROOT.resolve("memory")).resolve(currentGroup(isCgroupV2));
        Path group = parent.resolve("coterie-bench-" + ProcessHandle.current().pid());
        Files.createDirectory(group);
        MemoryLimit limit = new MemoryLimit(group, isCgroupV2);
        if (!Files.isWritable(limit.limitFile())) {
            limit.close();
            throw new IOException("no memory limit can be set in " + parent);
        }
        return limit;
    }

    /** Returns this process's control group, relative to the root of the hierarchy. */
    private static Path currentGroup(boolean isCgroupV2) throws IOException {
        for (String line : Files.readAllLines(Path.of("/proc/self/cgroup"))) {
            String[] parts = line.split(":", 3);
            if (isCgroupV2 ? parts[1].isEmpty() : List.of(parts[1].split(",")).contains("memory")) {
                return Path.of(parts[2].substring(1));
            }
        }
        throw new IOException("this program is in no memory control group");
    }

    private Path limitFile() {
        return group.resolve(isCgroupV2 ? "memory.max" : "memory.limit_in_bytes");
    }

    /**
     * Returns a command prefix that joins the group and then executes the rest of the command line.
     */
    List<String> commandPrefix() {
        String join = "echo $$ >" + group.resolve("cgroup.procs") + " && exec \"$@\"";
        return List.of("sh", "-c", join, "sh");
    }

    /**
     * Sets the limit. The kernel evicts cached pages until the group's usage is within it.
     *
     * @throws IOException if not enough memory can be reclaimed
     */
    void set(long bytes) throws IOException {
        Files.writeString(limitFile(), Long.toString(bytes));
    }

    /** Keeps the page cache at this size. A fixed limit would kill a process that grows. */
    void limitPageCache(long bytes) throws IOException {
        set(unreclaimableBytes() + bytes);
        Runnable adjust =
                () -> {
                    try {
                        set(unreclaimableBytes() + bytes);
                    } catch (IOException _) {
                        // The pages are in use, so the next attempt evicts them.
                    }
                };
        var _ = adjuster.scheduleWithFixedDelay(adjust, 0, PAUSE_MILLIS, TimeUnit.MILLISECONDS);
    }

    /** Returns the anonymous, shared and locked memory of the group's processes. */
    long unreclaimableBytes() throws IOException {
        return total("active_anon") + total("inactive_anon") + total("unevictable");
    }

    long pageCacheBytes() throws IOException {
        return total("active_file") + total("inactive_file");
    }

    private long total(String name) throws IOException {
        return stat(isCgroupV2 ? name : "total_" + name);
    }

    private long stat(String name) throws IOException {
        for (String line :
                Files.readAllLines(group.resolve("memory.stat"), StandardCharsets.UTF_8)) {
            if (line.startsWith(name + " ")) {
                return Long.parseLong(line.substring(name.length() + 1));
            }
        }
        return 0;
    }

    @Override
    public void close() throws IOException {
        adjuster.close();
        for (int attempt = 1; ; attempt++) {
            try {
                Files.deleteIfExists(group);
                return;
            } catch (IOException e) {
                if (attempt == MAX_DELETE_ATTEMPTS) {
                    throw e;
                }
                pause();
            }
        }
    }

    /**
     * A process stays in its group for a moment after it exits, which blocks the group's deletion.
     */
    private static void pause() {
        try {
            TimeUnit.MILLISECONDS.sleep(PAUSE_MILLIS);
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
        }
    }
}
