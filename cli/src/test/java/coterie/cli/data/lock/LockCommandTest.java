package coterie.cli.data.lock;

import static org.assertj.core.api.Assertions.assertThat;

import com.sun.net.httpserver.HttpExchange;
import com.sun.net.httpserver.HttpServer;
import coterie.cli.api.ApiClient;
import coterie.cli.testkit.Ended;
import coterie.cli.testkit.NodeUnderTest;
import coterie.http.ApiServer;
import coterie.http.FakeStrongKeys;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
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

    /** What a node that is none answers to each method: a status and a body. */
    private final Map<String, String> answers = new ConcurrentHashMap<>();

    private final List<String> requests = new CopyOnWriteArrayList<>();

    private Ended lock(int port, String options, String... command) {
        List<String> all = new ArrayList<>(List.of("lock", "backup", "--url"));
        all.add("http://127.0.0.1:" + port);
        all.addAll(List.of(options.split(" ")));
        all.add("--");
        all.addAll(List.of(command));
        return Ended.of(all.toArray(String[]::new));
    }

    /** Runs a shell's line under the lock; $0 is a file of the test. */
    private Ended shell(String options, String line) {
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
    void theCommandHasTheTokenAndItsStatusIsThatOfAll() throws IOException {
        String line = "echo \"$COTERIE_FENCE\" >> \"$0\"; exit 7";
        assertThat(shell("--ttl 20s", line)).isEqualTo(new Ended(7, "", ""));
        assertThat(shell("--wait 0s", line)).isEqualTo(new Ended(7, "", ""));
        assertThat(Files.readString(file())).isEqualTo("backup=1\nbackup=2\n");
        assertThat(lock(api.port(), "--ttl 20s", "true")).isEqualTo(new Ended(0, "", ""));
    }

    @Test
    void aLockThatIsHeldRunsNothing() {
        request("POST", PATH, "{\"owner\":\"somebody\"}");
        Ended ended = shell("--wait 10ms", "touch \"$0\"");
        String message = "locked: lock 'backup' is held by 'somebody'\n";
        assertThat(ended).isEqualTo(new Ended(1, "", message));
        assertThat(file()).doesNotExist();
    }

    @Test
    void theLockIsRenewedAsLongAsTheCommandRuns() throws Exception {
        Future<Ended> running =
                background.submit(
                        () -> shell("--ttl 5s", "until [ -e \"$0\" ]; do sleep 0.05; done"));
        // Each request to the lock is one to read its key and one to change it.
        keys.awaitRequests(2 + 2 * 2);
        assertThat(running.isDone()).isFalse();
        Files.createFile(file());
        assertThat(running.get()).isEqualTo(new Ended(0, "", ""));
        assertThat(request("POST", PATH, "{\"owner\":\"next\"}").status()).isEqualTo(200);
    }

    @Test
    void theCommandEndsWithTheLock() throws Exception {
        String line = "trap 'echo ended > \"$0\"; exit 9' TERM; sleep 600 & wait";
        Future<Ended> running = background.submit(() -> shell("--ttl 6s", line));
        keys.awaitRequests(2);
        request("DELETE", PATH + "?token=1", "");
        Ended ended = running.get();
        assertThat(ended.status()).isEqualTo(9);
        assertThat(ended.err())
                .isEqualTo(
                        "lost: the lock was lost, and the command was terminated: it is no longer held\n");
        assertThat(Files.readString(file())).isEqualTo("ended\n");
    }

    @Test
    void aCommandThatGoesOnWithoutTheLockIsKilled() {
        answers.put("POST", "200 {'token':1,'ttl':'3s'}");
        answers.put("PUT", "503 {'type':'urn:coterie:problem:not-ready','detail':'stopping'}");
        String line = "trap '' TERM; while :; do sleep 0.05; done";
        Ended ended = againstMock("--ttl 3s", "/bin/sh", "-c", line);
        assertThat(ended.status()).isEqualTo(128 + 9);
        assertThat(ended.err()).startsWith("lost: ").contains("not-ready: stopping");
        assertThat(requests).noneMatch(request -> request.startsWith("DELETE"));
    }

    @Test
    void whatAnOrphanOfTheCommandStartsIsKilledToo() throws IOException {
        answers.put("POST", "200 {'token':1,'ttl':'3s'}");
        answers.put("PUT", "503 {'type':'urn:coterie:problem:not-ready','detail':'stopping'}");
        String orphan = "trap : TERM; while :; do sleep 100 & echo $! > \"$0\"; wait; done";

        againstMock(
                "--ttl 3s",
                "/bin/sh",
                "-c",
                "sh -c \"$1\" \"$0\"; true",
                file().toString(),
                orphan);

        long last = Long.parseLong(Files.readString(file()).strip());
        ProcessHandle.of(last)
                .ifPresent(
                        sleep -> assertThat(sleep.onExit()).succeedsWithin(Duration.ofSeconds(20)));
    }

    @Test
    void aLockWhoseTimeWentByInTheWaitIsRenewedBeforeTheCommandRuns() {
        answers.put("POST", "200 {'token':5,'ttl':'1ms'}");
        answers.put("PUT", "200 {'token':5,'ttl':'20s'}");
        answers.put("DELETE", "204 ");
        assertThat(againstMock("--ttl 20s --owner me", "true")).isEqualTo(new Ended(0, "", ""));
        assertThat(requests).hasSize(3);
        assertThat(requests.get(0)).startsWith("POST " + PATH + " ").contains("\"owner\":\"me\"");
        assertThat(requests.get(1)).isEqualTo("PUT " + PATH + " {\"token\":5}");
        assertThat(requests.get(2)).isEqualTo("DELETE " + PATH + "?token=5 ");
    }

    @Test
    void aWaitThatIsTooLongForOneRequestGoesOnInTheNext() {
        answers.put("POST", "409 {'type':'urn:coterie:problem:locked'}");
        answers.put("second POST", "200 {'token':5,'ttl':'20s'}");
        answers.put("DELETE", "204 ");
        assertThat(againstMock("--wait 5m", "true").status()).isZero();
        assertThat(requests).hasSize(3);
        assertThat(requests.get(0)).contains("\"wait\":\"10000ms\"");
        assertThat(requests.get(1)).startsWith("POST");
    }

    @Test
    void aWaitContinuesAfterItsNodeHasFailed() {
        answers.put("POST", "503 {'type':'urn:coterie:problem:not-ready','detail':'stopping'}");
        answers.put("second POST", "200 {'token':5,'ttl':'20s'}");
        answers.put("DELETE", "204 ");
        assertThat(againstMock("--wait 5m", "true"))
                .isEqualTo(
                        new Ended(
                                0,
                                "",
                                "coterie: warning: still waiting after: not-ready: stopping\n"));
    }

    @Test
    void aWaitWithoutAnyNodeEndsWithTheCause() {
        Ended ended = lock(NodeUnderTest.freePorts(1).getFirst(), "--wait 1s", "true");
        assertThat(ended.status()).isEqualTo(1);
        assertThat(ended.err()).contains("still waiting", "\nunreachable: ");
    }

    /** Runs a command against a node that answers each method as it is told. */
    private Ended againstMock(String options, String... command) {
        HttpServer node;
        try {
            node = HttpServer.create(new InetSocketAddress(InetAddress.getLoopbackAddress(), 0), 0);
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
        node.createContext("/", this::answer);
        node.start();
        try {
            return lock(node.getAddress().getPort(), options, command);
        } finally {
            node.stop(0);
        }
    }

    private void answer(HttpExchange exchange) throws IOException {
        String method = exchange.getRequestMethod();
        String body = new String(exchange.getRequestBody().readAllBytes(), StandardCharsets.UTF_8);
        requests.add(method + " " + exchange.getRequestURI() + " " + body);
        String first = answers.getOrDefault(method, "500 ");
        String answer =
                requests.size() == 1 ? first : answers.getOrDefault("second " + method, first);
        byte[] bytes = answer.substring(4).replace('\'', '"').getBytes(StandardCharsets.UTF_8);
        int status = Integer.parseInt(answer.substring(0, 3));
        exchange.sendResponseHeaders(status, bytes.length == 0 ? -1 : bytes.length);
        exchange.getResponseBody().write(bytes);
        exchange.close();
    }

    @Test
    void aSignalEndsTheCommandFirstAndItsStatusStays() throws Exception {
        // The command sends the signal as its first act, which is the earliest that one can come.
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
                                "30s",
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
    void renewalComesFirstAndKillingBeforeTheTimeIsOver() {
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
    void wrongUsageSaysWhatIsWrong() {
        assertThat(Ended.of("lock", "backup").err()).contains("COMMAND");
        assertThat(Ended.of("lock", "backup", "ls", "-l").status()).isEqualTo(2);
        assertThat(shell("--ttl soon", "true").err())
                .startsWith("coterie: --ttl 'soon' is not a duration");
        assertThat(shell("--wait 1y", "true").err())
                .startsWith("coterie: --wait '1y' is not a duration");
        assertThat(shell("--ttl 365d", "true").err()).startsWith("bad-request: ttl is \"365d\"");
        Ended missing = lock(api.port(), "--ttl 9s", "no-such-command");
        assertThat(missing.status()).isEqualTo(2);
        assertThat(missing.err())
                .startsWith("coterie: cannot run 'no-such-command': No such file or directory\n");
        assertThat(shell("--ttl 9s", "exit 0")).isEqualTo(new Ended(0, "", ""));
    }

    @Test
    void theHelpNamesTheCommand() {
        assertThat(Ended.of("--help").out()).contains("  lock ");
    }
}
