package coterie.benchmarks.load;

import coterie.benchmarks.harness.Ports;
import coterie.benchmarks.harness.TempDirectory;
import java.io.BufferedReader;
import java.io.IOException;
import java.io.PrintWriter;
import java.lang.ProcessBuilder.Redirect;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * Servers in child processes, on loopback, with their data in a temporary directory. {@link #close}
 * or the exit of this JVM ends them and deletes the directory.
 *
 * <p>Each {@code start} method returns once the servers are ready, and closes the cluster if they
 * fail to start.
 */
public final class ProcessCluster implements AutoCloseable {
    public static final Duration STOP_TIMEOUT = Duration.ofSeconds(20);

    private static final String HOST = "127.0.0.1";

    private final List<String> launcher;
    private final TempDirectory directory;

    /** Thread-safe, because the shutdown hook also reads it. */
    private final List<Process> processes = new CopyOnWriteArrayList<>();

    private final List<ProcessBuilder> commands = new ArrayList<>();
    private final List<StoreDriver> drivers = new ArrayList<>();
    private final Thread shutdownHook = new Thread(this::destroy, "end-nodes");
    private List<Integer> ports = List.of();
    private List<Endpoint> endpoints = List.of();
    private boolean isDev;

    /** An empty cluster for servers other than Coterie. */
    public ProcessCluster() throws IOException {
        this(List.of());
    }

    /** An empty cluster that runs Coterie with the given command, such as {@code ./coterie}. */
    public ProcessCluster(List<String> launcher) throws IOException {
        this.launcher = launcher;
        this.directory = TempDirectory.create();
        Runtime.getRuntime().addShutdownHook(shutdownHook);
    }

    /** Starts one {@code coterie serve} process for each node, on free ports. */
    public ProcessCluster startServe(int nodes, List<String> settings) throws IOException {
        return start(() -> {
            ports = Ports.findFree(2 * nodes);
            String members =
                    IntStream.range(0, nodes)
                            .mapToObj(node ->
                                    nodeId(node) + "=" + HOST + ":" + ports.get(nodes + node))
                            .collect(Collectors.joining(","));
            for (int node = 0; node < nodes; node++) {
                launchNode(
                        launcher,
                        ports.get(node),
                        ports.get(nodes + node),
                        "--cluster=" + members,
                        settings);
            }
            for (int node = 0; node < nodes; node++) {
                awaitNode(node);
            }
            return ports.subList(0, nodes);
        });
    }

    /** Starts one more node with this command for Coterie, and returns its HTTP address at once. */
    public Endpoint joinWith(List<String> command) throws IOException {
        List<Integer> free = Ports.findFree(2);
        launchNode(
                command,
                free.getFirst(),
                free.getLast(),
                "--join=" + HOST + ":" + ports.getLast(),
                List.of());
        return new Endpoint(HOST, free.getFirst());
    }

    private void launchNode(
            List<String> command,
            int httpPort,
            int peerPort,
            String membership,
            List<String> settings)
            throws IOException {
        int node = processes.size();
        ProcessBuilder serve =
                coterieCommand(
                        command,
                        settings,
                        "serve",
                        "--id=" + nodeId(node),
                        "--data=" + directory(node),
                        "--http=" + HOST + ":" + httpPort,
                        "--peer=" + HOST + ":" + peerPort,
                        membership);
        launch(serve.redirectError(Redirect.appendTo(logFile(node).toFile())));
    }

    private void awaitNode(int node) throws IOException {
        Process process = processes.get(node);
        if (awaitLine(process, "ready ") == null) {
            String status = "with status " + process.onExit().join().exitValue();
            String log = Files.readString(logFile(node)).strip();
            throw new IOException("node " + nodeId(node) + " exited " + status + ": " + log);
        }
    }

    /**
     * Starts all nodes in one {@code coterie dev} process, without periodic anti-entropy. The
     * process's CPU time is that of all nodes.
     *
     * @param httpPort the port of the first node; the others follow
     */
    public ProcessCluster startDev(int nodes, int httpPort) throws IOException {
        isDev = true;
        ProcessBuilder dev =
                coterieCommand(
                        launcher,
                        List.of(),
                        "dev",
                        "--nodes=" + nodes,
                        "--http-port=" + httpPort,
                        "--data=" + directory(),
                        "--anti-entropy.enabled=false");
        dev.environment().putIfAbsent("COTERIE_LOG_LEVEL", "warn");
        return start(() -> {
            launch(dev.redirectError(Redirect.INHERIT));
            if (awaitLine(processes.getFirst(), "ready ") == null) {
                throw new IOException("the cluster process exited");
            }
            return IntStream.range(httpPort, httpPort + nodes).boxed().toList();
        });
    }

    private interface Startup {
        /** Starts the servers and returns their HTTP ports. */
        List<Integer> run() throws IOException;
    }

    private ProcessCluster start(Startup startup) throws IOException {
        try {
            endpoints = startup.run().stream().map(port -> new Endpoint(HOST, port)).toList();
            return this;
        } catch (IOException e) {
            close();
            throw e;
        }
    }

    private static ProcessBuilder coterieCommand(
            List<String> launcher, List<String> settings, String... arguments) {
        return new ProcessBuilder(
                Stream.of(launcher, List.of(arguments), settings).flatMap(List::stream).toList());
    }

    /** Starts any program as the next process of this cluster. */
    public void launch(ProcessBuilder command) throws IOException {
        processes.add(command.start());
        commands.add(command);
    }

    /**
     * Returns the rest of the next output line with the prefix, or null if the output ends first.
     */
    private static @Nullable String awaitLine(Process process, String prefix) throws IOException {
        BufferedReader output = process.inputReader(StandardCharsets.UTF_8);
        for (String line = output.readLine(); line != null; line = output.readLine()) {
            if (line.startsWith(prefix)) {
                return line.substring(prefix.length());
            }
            if (line.startsWith("cannot ")) {
                throw new IOException(line);
            }
        }
        return null;
    }

    /** Ignores write errors: the caller notices from its output that the process has ended. */
    private static void send(Process process, String line) {
        new PrintWriter(process.outputWriter(StandardCharsets.UTF_8), true).println(line);
    }

    static String nodeId(int node) {
        return "n" + (node + 1);
    }

    private Path logFile(int node) {
        return directory().resolve(nodeId(node) + ".log");
    }

    public Path directory() {
        return directory.path();
    }

    /** The data directory of one node. */
    public Path directory(int node) {
        return directory().resolve(nodeId(node));
    }

    /** The processes, in the order in which they started. */
    public List<Process> processes() {
        return List.copyOf(processes);
    }

    /** The CPU time of the processes that are running now. */
    public CpuTimeReader cpuTime() {
        return new CpuTimeReader(
                processes.stream().filter(Process::isAlive).map(Process::pid).toList());
    }

    /** Spreads clients evenly over all nodes. */
    public SystemUnderTest allNodes() {
        return new SystemUnderTest(endpoints, new Routing.PerClient(endpoints.size()), cpuTime());
    }

    /** Returns the nodes behind a driver, which is closed with this cluster. */
    public SystemUnderTest through(StoreDriver driver, List<Endpoint> nodes) {
        drivers.add(driver);
        return new SystemUnderTest(nodes, new Routing.PerClient(nodes.size()), cpuTime(), driver);
    }

    /** Sets a bucket's properties, given as JSON. */
    public void setBucketProperties(String bucket, String properties)
            throws IOException, InterruptedException {
        try (AdminProbe probe = new AdminProbe(endpoints)) {
            probe.put(endpoints.getFirst(), "/v1/buckets/" + bucket, properties);
        }
    }

    /** Ends one process as {@code kill -9} does. */
    public void kill(int process) {
        processes.get(process).destroyForcibly().onExit().join();
    }

    /** Starts a killed {@code serve} process again, and waits until it is ready. */
    public void restart(int node) throws IOException {
        restartWithoutWaiting(node);
        awaitNode(node);
    }

    /** Starts a killed process again without waiting. */
    public void restartWithoutWaiting(int process) throws IOException {
        processes.set(process, commands.get(process).start());
    }

    /** Returns the exit status of a process, which is killed if it outlasts the timeout. */
    public static int awaitExit(Process process, Duration timeout) {
        try {
            boolean _ = process.waitFor(timeout);
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
        }
        return process.destroyForcibly().onExit().join().exitValue();
    }

    private void destroy() {
        List<Process> running = processes();
        running.forEach(Process::destroyForcibly);
        running.forEach(process -> process.onExit().join());
        directory.close();
    }

    @Override
    public void close() {
        drivers.forEach(StoreDriver::close);
        // A single process exits quickly, and then removes its own temporary files.
        if (isDev) {
            for (Process process : processes) {
                send(process, "quit");
                int _ = awaitExit(process, STOP_TIMEOUT);
            }
        }
        destroy();
        try {
            Runtime.getRuntime().removeShutdownHook(shutdownHook);
        } catch (IllegalStateException e) {
            // The JVM is already exiting, and the hook finds nothing left to do.
        }
    }
}
