package coterie.cli.data.lock;

import static org.assertj.core.api.Assertions.assertThat;

import com.sun.net.httpserver.HttpExchange;
import com.sun.net.httpserver.HttpServer;
import coterie.cli.api.ApiClient;
import coterie.cli.testkit.CliResult;
import coterie.cli.testkit.NodeUnderTest;
import coterie.http.ApiServer;
import coterie.http.FakeStrongKeys;
import coterie.ring.await.Await;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** {@code coterie lock}, run against a server that has strong keys in memory. */
@Tag("ci")
class LockCommandTest {

    private static final String PATH = "/v1/locks/backup";

    @TempDir private Path directory;

    private final FakeStrongKeys keys = new FakeStrongKeys();

    @AutoClose private final ApiServer api = new ApiServer(3, keys);

    @AutoClose("shutdownNow")
    private final ExecutorService background = Executors.newVirtualThreadPerTaskExecutor();

    /** The mock node's status and body for each HTTP method. */
    private final Map<String, String> mockResponses = new ConcurrentHashMap<>();

    private final List<String> requests = new CopyOnWriteArrayList<>();

    private CliResult lock(int port, String options, String... command) {
        List<String> arguments = new ArrayList<>(List.of("lock", "backup", "--url"));
        arguments.add("http://127.0.0.1:" + port);
        arguments.addAll(List.of(options.split(" ")));
        arguments.add("--");
        arguments.addAll(List.of(command));
        return CliResult.run(arguments.toArray(String[]::new));
    }

    /** Runs a shell command under the lock, with {@link #file()} as $0. */
    private CliResult runShellUnderLock(String options, String line) {
        return lock(api.port(), options, "/bin/sh", "-c", line, file().toString());
    }

    private Path file() {
        return directory.resolve("file");
    }

    private ApiClient.ApiResponse request(String method, String target, String body) {
        return new ApiClient("http://127.0.0.1:" + api.port())
                .request(method, target, Map.of(), body.getBytes(StandardCharsets.UTF_8));
    }

    @Test
    void commandReceivesFencingTokenAndItsExitStatusIsReturned() throws IOException {
        String line = "echo \"$COTERIE_FENCE\" >> \"$0\"; exit 7";
        assertThat(runShellUnderLock("--ttl 1h", line)).isEqualTo(new CliResult(7, "", ""));
        assertThat(runShellUnderLock("--wait 0s", line)).isEqualTo(new CliResult(7, "", ""));
        assertThat(Files.readString(file())).isEqualTo("backup=1\nbackup=2\n");
        assertThat(lock(api.port(), "--ttl 1h", "true")).isEqualTo(new CliResult(0, "", ""));
    }

    @Test
    void commandDoesNotRunWhenLockIsHeld() {
        request("POST", PATH, "{\"owner\":\"somebody\",\"ttl\":\"1h\"}");
        CliResult result = runShellUnderLock("--wait 10ms", "touch \"$0\"");
        String message = "locked: lock 'backup' is held by 'somebody'; the wait of 10ms ran out\n";
        assertThat(result).isEqualTo(new CliResult(1, "", message));
        assertThat(file()).doesNotExist();
    }

    @Test
    void theLockIsRenewedAsLongAsTheCommandRuns() throws Exception {
        Future<CliResult> running =
                background.submit(() ->
                        runShellUnderLock("--ttl 5s", "until [ -e \"$0\" ]; do sleep 0.05; done"));
        // Each lock request causes two strong-key requests: a read and a write.
        keys.awaitRequests(2 + 2 * 2);
        assertThat(running.isDone()).isFalse();
        Files.createFile(file());
        assertThat(running.get()).isEqualTo(new CliResult(0, "", ""));
        assertThat(request("POST", PATH, "{\"owner\":\"next\"}").status()).isEqualTo(200);
    }

    @Test
    void commandIsTerminatedWhenLockIsLost() throws Exception {
        String line = "trap 'echo ended > \"$0\"; exit 9' TERM; sleep 600 & wait";
        Future<CliResult> running = background.submit(() -> runShellUnderLock("--ttl 6s", line));
        keys.awaitRequests(2);
        request("DELETE", PATH + "?token=1", "");
        CliResult result = running.get();
        assertThat(result.status()).isEqualTo(9);
        assertThat(result.err())
                .isEqualTo(
                        "lost: the lock was lost, and the command was terminated: it is no longer held\n");
        assertThat(Files.readString(file())).isEqualTo("ended\n");
    }

    @Test
    void commandThatIgnoresSigtermIsKilledAfterLockLoss() {
        mockResponses.put("POST", "200 {'token':1,'ttl':'3s'}");
        mockResponses.put(
                "PUT", "503 {'type':'urn:coterie:problem:not-ready','detail':'stopping'}");
        String line = "trap '' TERM; while :; do sleep 0.05; done";
        CliResult result = runAgainstMockNode("--ttl 3s", "/bin/sh", "-c", line);
        assertThat(result.status()).isEqualTo(128 + 9);
        assertThat(result.err()).startsWith("lost: ").contains("not-ready: stopping");
        assertThat(requests).noneMatch(request -> request.startsWith("DELETE"));
    }

    @Test
    void childrenOfOrphanedProcessesAreKilledToo() throws IOException {
        mockResponses.put("POST", "200 {'token':1,'ttl':'3s'}");
        mockResponses.put(
                "PUT", "503 {'type':'urn:coterie:problem:not-ready','detail':'stopping'}");
        String orphan = "trap : TERM; while :; do sleep 100 & echo $! > \"$0\"; wait; done";

        runAgainstMockNode(
                "--ttl 3s",
                "/bin/sh",
                "-c",
                "sh -c \"$1\" \"$0\"; true",
                file().toString(),
                orphan);

        long lastPid = Long.parseLong(Files.readString(file()).strip());
        ProcessHandle.of(lastPid)
                .ifPresent(sleep -> assertThat(sleep.onExit()).succeedsWithin(Await.LIMIT));
    }

    @Test
    void lockWhoseTtlElapsedWhileWaitingIsRenewedBeforeCommandRuns() {
        mockResponses.put("POST", "200 {'token':5,'ttl':'1ms'}");
        mockResponses.put("PUT", "200 {'token':5,'ttl':'20s'}");
        mockResponses.put("DELETE", "204 ");
        assertThat(runAgainstMockNode("--ttl 20s --owner me", "true"))
                .isEqualTo(new CliResult(0, "", ""));
        assertThat(requests).hasSize(3);
        assertThat(requests.get(0)).startsWith("POST " + PATH + " ").contains("\"owner\":\"me\"");
        assertThat(requests.get(1)).isEqualTo("PUT " + PATH + " {\"token\":5}");
        assertThat(requests.get(2)).isEqualTo("DELETE " + PATH + "?token=5 ");
    }

    @Test
    void longWaitIsSplitAcrossRequests() {
        mockResponses.put("POST", "409 {'type':'urn:coterie:problem:locked'}");
        mockResponses.put("second POST", "200 {'token':5,'ttl':'20s'}");
        mockResponses.put("DELETE", "204 ");
        assertThat(runAgainstMockNode("--wait 5m", "true").status()).isZero();
        assertThat(requests).hasSize(3);
        assertThat(requests.get(0)).contains("\"wait\":\"10000ms\"");
        assertThat(requests.get(1)).startsWith("POST");
    }

    @Test
    void aWaitContinuesAfterItsNodeHasFailed() {
        mockResponses.put(
                "POST", "503 {'type':'urn:coterie:problem:not-ready','detail':'stopping'}");
        mockResponses.put("second POST", "200 {'token':5,'ttl':'20s'}");
        mockResponses.put("DELETE", "204 ");
        assertThat(runAgainstMockNode("--wait 5m", "true"))
                .isEqualTo(
                        new CliResult(
                                0,
                                "",
                                "coterie: warning: still waiting after: not-ready: stopping\n"));
    }

    @Test
    void waitWithoutReachableNodeFailsWithCause() {
        CliResult result = lock(NodeUnderTest.freePorts(1).getFirst(), "--wait 1s", "true");
        assertThat(result.status()).isEqualTo(1);
        assertThat(result.err()).contains("still waiting", "\nunreachable: ");
    }

    /** Runs a command against a mock node that returns the scripted responses. */
    private CliResult runAgainstMockNode(String options, String... command) {
        HttpServer node;
        try {
            node = HttpServer.create(new InetSocketAddress(InetAddress.getLoopbackAddress(), 0), 0);
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
        node.createContext("/", this::respond);
        node.start();
        try {
            return lock(node.getAddress().getPort(), options, command);
        } finally {
            node.stop(0);
        }
    }

    private void respond(HttpExchange exchange) throws IOException {
        String method = exchange.getRequestMethod();
        String body = new String(exchange.getRequestBody().readAllBytes(), StandardCharsets.UTF_8);
        requests.add(method + " " + exchange.getRequestURI() + " " + body);
        String first = mockResponses.getOrDefault(method, "500 ");
        String response =
                requests.size() == 1
                        ? first
                        : mockResponses.getOrDefault("second " + method, first);
        byte[] bytes = response.substring(4).replace('\'', '"').getBytes(StandardCharsets.UTF_8);
        int status = Integer.parseInt(response.substring(0, 3));
        exchange.getResponseHeaders().set("Coterie-Cluster", "c");
        exchange.sendResponseHeaders(status, bytes.length == 0 ? -1 : bytes.length);
        exchange.getResponseBody().write(bytes);
        exchange.close();
    }

    @Test
    void signalIsForwardedToCommandAndItsExitStatusIsReturned() throws Exception {
        // The command sends the signal immediately, to test the earliest possible moment.
        String line = "trap 'echo ended > \"$0\"; exit 9' TERM; sleep 20 & kill $PPID; wait";
        Process process =
                new ProcessBuilder(
                                Path.of(System.getProperty("java.home"), "bin", "java").toString(),
                                "--enable-native-access=ALL-UNNAMED",
                                "-cp",
                                System.getProperty("java.class.path"),
                                "coterie.cli.Main",
                                "lock",
                                "backup",
                                "--url",
                                "http://127.0.0.1:" + api.port(),
                                "--ttl",
                                "1h",
                                "--",
                                "/bin/sh",
                                "-c",
                                line + " ; echo never",
                                file().toString())
                        .redirectErrorStream(true)
                        .start();
        try {
            assertThat(new String(process.getInputStream().readAllBytes(), StandardCharsets.UTF_8))
                    .isEmpty();
            assertThat(process.waitFor()).isEqualTo(9);
        } finally {
            process.destroyForcibly();
        }
        assertThat(Files.readString(file())).isEqualTo("ended\n");
        assertThat(request("POST", PATH, "{\"owner\":\"next\"}").status()).isEqualTo(200);
    }

    @Test
    void renewTerminateAndKillBecomeDueInOrderBeforeTtlExpires() {
        long ttl = TimeUnit.SECONDS.toNanos(30);
        assertThat(LockAction.of(0, ttl, false)).isEqualTo(LockAction.NOTHING);
        assertThat(LockAction.of(ttl / 3 - 1, ttl, false)).isEqualTo(LockAction.NOTHING);
        assertThat(LockAction.of(ttl / 3, ttl, false)).isEqualTo(LockAction.RENEW);
        assertThat(LockAction.of(ttl / 3 * 2, ttl, false)).isEqualTo(LockAction.TERMINATE);
        assertThat(LockAction.of(0, ttl, true)).isEqualTo(LockAction.TERMINATE);
        assertThat(LockAction.of(ttl / 10 * 9, ttl, false)).isEqualTo(LockAction.KILL);
        assertThat(LockAction.of(2 * ttl, ttl, true)).isEqualTo(LockAction.KILL);
    }

    @Test
    void invalidArgumentsProduceSpecificErrors() {
        assertThat(CliResult.run("lock", "backup").err()).contains("COMMAND");
        assertThat(CliResult.run("lock", "backup", "ls", "-l").status()).isEqualTo(2);
        assertThat(runShellUnderLock("--ttl soon", "true").err())
                .startsWith("coterie: --ttl 'soon' is not a duration");
        assertThat(runShellUnderLock("--wait 1y", "true").err())
                .startsWith("coterie: --wait '1y' is not a duration");
        assertThat(runShellUnderLock("--ttl 365d", "true").err())
                .startsWith("bad-request: ttl is \"365d\"");
        CliResult missing = lock(api.port(), "--ttl 1h", "no-such-command");
        assertThat(missing.status()).isEqualTo(2);
        assertThat(missing.err())
                .startsWith("coterie: cannot run 'no-such-command': No such file or directory\n");
        assertThat(runShellUnderLock("--ttl 1h", "exit 0")).isEqualTo(new CliResult(0, "", ""));
    }

    @Test
    void theHelpNamesTheCommand() {
        assertThat(CliResult.run("--help").out()).contains("  lock ");
    }
}
