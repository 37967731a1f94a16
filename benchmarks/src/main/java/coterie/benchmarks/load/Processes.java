package coterie.benchmarks.load;

import java.io.IOException;
import java.net.BindException;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.TimeUnit;
import java.util.stream.Collectors;
import java.util.stream.IntStream;

/**
 * Servers in a temporary folder. They end, and the folder goes, with {@link #close} or with this
 * program.
 */
public final class Processes implements AutoCloseable {
    private static final long END_SECONDS = 20;

    /** Where ports are sought: below those that Linux gives to outgoing connections. */
    private static final int LEAST_PORT = 20_000;

    private static final int MOST_PORT = 30_000;

    private final Path folder;

    /** Read by the hook, too. */
    private final List<Process> processes = new CopyOnWriteArrayList<>();

    private final Thread hook = new Thread(this::killAll, "end-nodes");

    public Processes() throws IOException {
        folder = Files.createTempDirectory("coterie-bench-");
        Runtime.getRuntime().addShutdownHook(hook);
    }

    public Path folder() {
        return folder;
    }

    public void start(ProcessBuilder command) throws IOException {
        processes.add(command.start());
    }

    /** In the order of their starts. */
    public List<Process> all() {
        return List.copyOf(processes);
    }

    /** That of all that run. */
    public CpuTime cpuTime() {
        return new CpuTime(processes.stream().filter(Process::isAlive).map(Process::pid).toList());
    }

    /** Ends them in order, and keeps their data. */
    void stopAll() {
        processes.forEach(Process::destroy);
        for (Process process : processes) {
            try {
                if (process.waitFor(END_SECONDS, TimeUnit.SECONDS)) {
                    continue;
                }
            } catch (InterruptedException e) {
                Thread.currentThread().interrupt();
            }
            process.destroyForcibly().onExit().join();
        }
        processes.clear();
    }

    private void killAll() {
        List<Process> running = List.copyOf(processes);
        running.forEach(Process::destroyForcibly);
        running.forEach(process -> process.onExit().join());
        try {
            DevProcess.delete(folder);
        } catch (IOException e) {
            // The program ends: a temporary folder that cannot be deleted is the system's.
        }
    }

    /** Free at this moment, in no order. */
    public static List<Integer> freePorts(int count) throws IOException {
        List<Integer> candidates =
                IntStream.range(LEAST_PORT, MOST_PORT).boxed().collect(Collectors.toList());
        Collections.shuffle(candidates);
        List<Integer> free = new ArrayList<>();
        for (int candidate : candidates) {
            if (free.size() < count && isFree(candidate)) {
                free.add(candidate);
            }
        }
        if (free.size() < count) {
            throw new BindException("no " + count + " free ports");
        }
        return free;
    }

    private static boolean isFree(int port) throws IOException {
        try (ServerSocket socket = new ServerSocket(port, 1, InetAddress.getLoopbackAddress())) {
            return socket.isBound();
        } catch (BindException taken) {
            return false;
        }
    }

    @Override
    public void close() {
        killAll();
        try {
            Runtime.getRuntime().removeShutdownHook(hook);
        } catch (IllegalStateException e) {
            // The program ends already.
        }
    }
}
