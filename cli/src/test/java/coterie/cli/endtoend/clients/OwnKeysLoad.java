package coterie.cli.endtoend.clients;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import coterie.cli.api.ApiClient;
import coterie.cli.api.ResponseJson;
import coterie.cli.testkit.ArchivedClasses;
import coterie.cli.testkit.PartitionableCluster;
import coterie.ring.await.Await;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Queue;
import java.util.Set;
import java.util.TreeMap;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.stream.Collectors;
import java.util.stream.Gatherers;
import java.util.stream.IntStream;
import java.util.stream.Stream;

/** Runs {@link OwnKeys} and its Python and TypeScript versions against three nodes. */
final class OwnKeysLoad implements AutoCloseable {

    /** Enough for a worker to give each fate to several keys. */
    private static final int KEYS_PER_STEP = 9;

    private static final Map<String, String> COMMANDS =
            Map.of(
                    "java",
                            "\"$JAVA\" -XX:TieredStopAtLevel=1 -Xlog:disable "
                                    + OwnKeys.class.getName(),
                    "python", "\"$PYTHON\" own_keys.py",
                    "typescript", "node own-keys.js");

    private final Path directory;
    private final PartitionableCluster cluster;
    private final ApiClient api;
    private final ClientShell shell;
    private final Map<String, Process> programs = new TreeMap<>();
    private final Map<String, Queue<String>> keysByWorker = new ConcurrentHashMap<>();

    /** Installs the clients. */
    OwnKeysLoad(Path directory, PartitionableCluster cluster)
            throws IOException, InterruptedException {
        this.directory = directory;
        this.cluster = cluster;
        this.api =
                cluster.client(0)
                        .withTimeout(Await.LIMIT)
                        .withHeader("Accept", ApiClient.OBJECT_DOCUMENT_TYPE);
        this.shell =
                new ClientShell(
                        Files.createDirectory(directory.resolve("clients")),
                        Map.of(
                                "CLASSPATH",
                                ArchivedClasses.CLASS_PATH
                                        + ":"
                                        + System.getProperty("java.class.path")));
        shell.assumeToolsAreInstalled();
        shell.assertSucceeds(ClientShell.INSTALL + "tsc own-keys.ts");
    }

    void start(int workersPerClient) throws IOException {
        String urls = String.join(",", cluster.url(0), cluster.url(1), cluster.url(2));
        for (Map.Entry<String, String> command : COMMANDS.entrySet()) {
            String name = command.getKey();
            List<String> workers =
                    IntStream.range(0, workersPerClient).mapToObj(i -> name + "-" + i).toList();
            workers.forEach(worker -> keysByWorker.put(worker, new ConcurrentLinkedQueue<>()));
            Process process =
                    shell.command(
                                    String.join(
                                            " ",
                                            "exec",
                                            command.getValue(),
                                            urls,
                                            String.join(" ", workers)))
                            .redirectError(log(name).toFile())
                            .start();
            programs.put(name, process);
            Thread.ofPlatform()
                    .daemon()
                    .start(() -> process.inputReader(UTF_8).lines().forEach(this::record));
        }
        awaitProgress();
    }

    private Path log(String program) {
        return directory.resolve(program + ".log");
    }

    private void record(String key) {
        keysByWorker.get(key.substring(0, key.indexOf('/'))).add(key);
    }

    /** Waits until each worker has finished more keys. Fails if any call has failed. */
    void awaitProgress() throws IOException {
        Map<String, Integer> goals = new TreeMap<>();
        keysByWorker.forEach((worker, keys) -> goals.put(worker, keys.size() + KEYS_PER_STEP));
        Await.until(
                "every worker has finished more keys",
                () -> {
                    for (Map.Entry<String, Process> program : programs.entrySet()) {
                        assertThat(program.getValue().isAlive())
                                .as(
                                        "%s runs%n%s",
                                        program.getKey(), Files.readString(log(program.getKey())))
                                .isTrue();
                    }
                    return goals.keySet().stream()
                            .allMatch(
                                    worker -> keysByWorker.get(worker).size() >= goals.get(worker));
                });
    }

    /** Ends the programs, and returns the stored values of each key that they have finished. */
    Map<String, List<String>> stop() throws IOException {
        awaitProgress();
        List<String> keys = keysByWorker.values().stream().flatMap(Queue::stream).toList();
        close();
        return keys.stream()
                .gather(Gatherers.mapConcurrent(16, key -> Map.entry(key, storedValues(key))))
                .collect(Collectors.toMap(Map.Entry::getKey, Map.Entry::getValue));
    }

    static List<String> expectedValues(String key) {
        return key.endsWith("/deleted")
                ? List.of()
                : List.of(key.endsWith("/kept") ? "old" : "new");
    }

    /**
     * Returns every copy of a value, once the replicas agree. An ordinary read hides equal ones.
     */
    private List<String> storedValues(String key) {
        String path = "/v1/kv/own/" + key;
        Set<List<String>> copies = new HashSet<>();
        Await.until(
                "read repair has made the replicas of " + key + " equal",
                () -> {
                    api.request("GET", path, Map.of("Coterie-R", "all"), null);
                    copies.clear();
                    Stream.of("n1", "n2", "n3")
                            .map(node -> read(path + "?replica=" + node))
                            .forEach(copies::add);
                    return copies.size() == 1;
                });
        return copies.iterator().next();
    }

    private List<String> read(String target) {
        return ResponseJson.parse(api.get(target).requireSuccessOrNotFound().body())
                .findValuesAsString("text");
    }

    @Override
    public void close() {
        for (Process process : programs.values()) {
            // Unlike the process, its handle leaves the output open for the reading thread.
            process.toHandle().destroyForcibly();
            Await.exitStatus(process);
        }
    }
}
