package coterie.cli.data.lock;

import static coterie.cli.testkit.PartitionableCluster.await;
import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import coterie.cli.api.ApiClient;
import coterie.cli.testkit.ArchivedClasses;
import coterie.http.ApiServer;
import coterie.http.FakeStrongKeys;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.condition.EnabledOnOs;
import org.junit.jupiter.api.condition.OS;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/**
 * Tests that no process of a guarded command runs without the lock, whichever signal {@code coterie
 * lock} receives.
 */
@Tag("ci")
@EnabledOnOs(OS.LINUX)
class LockSignalsTest {

    private static final String WAIT_FOR_GO_FILE = "until [ -e go ]; do sleep 0.05; done";

    @TempDir private Path dir;

    @AutoClose private final ApiServer api = new ApiServer(3, new FakeStrongKeys());

    private final List<ProcessHandle> started = new ArrayList<>();

    @AfterEach
    void killLeftovers() {
        started.addAll(started.stream().flatMap(ProcessHandle::descendants).toList());
        started.forEach(ProcessHandle::destroyForcibly);
    }

    /**
     * Runs the script under {@code coterie lock} in a new process group. The script starts the
     * worker script with {@code sh worker}; the placeholder READY in the worker publishes its
     * process id.
     */
    private Process startLockCommand(String ttl, String script, String worker) throws IOException {
        Files.writeString(
                dir.resolve("worker"), worker.replace("READY", "echo $$ >tmp; mv tmp pid"));
        List<String> command = new ArrayList<>(List.of("setsid"));
        command.addAll(ArchivedClasses.javaCommand());
        command.addAll(List.of("coterie.cli.Main", "lock", "job", "--ttl", ttl, "--url", url()));
        command.addAll(List.of("--", "sh", "-c", script));
        Process lockProcess =
                new ProcessBuilder(command)
                        .directory(dir.toFile())
                        .redirectErrorStream(true)
                        .redirectOutput(dir.resolve("out").toFile())
                        .start();
        started.add(lockProcess.toHandle());
        awaitFile("pid");
        started.add(ProcessHandle.of(Long.parseLong(read("pid"))).orElseThrow());
        return lockProcess;
    }

    private String url() {
        return "http://127.0.0.1:" + api.port();
    }

    private void awaitFile(String name) {
        await(name + " exists", () -> Files.exists(dir.resolve(name)));
    }

    private String read(String name) throws IOException {
        return Files.readString(dir.resolve(name)).strip();
    }

    private static void signal(String name, long target) throws Exception {
        assertThat(new ProcessBuilder("sh", "-c", "kill -" + name + " " + target).start().waitFor())
                .isZero();
    }

    private int acquire(String wait) {
        byte[] body = ("{\"owner\":\"next\",\"wait\":\"" + wait + "\"}").getBytes(UTF_8);
        return new ApiClient(url()).request("POST", "/v1/locks/job", Map.of(), body).status();
    }

    @Test
    void aWorkerKeepsTheLockAndFinishesItsCleanUpAfterASignalToTheGroup() throws Exception {
        String cleanUp =
                "touch cleaning; sh -c \"" + WAIT_FOR_GO_FILE + "\"; echo $? >status; exit";
        Process lockProcess =
                startLockCommand(
                        "1h",
                        "sh worker; true",
                        "trap '" + cleanUp + "' TERM; READY; " + WAIT_FOR_GO_FILE);

        signal("TERM", -lockProcess.pid());

        awaitFile("cleaning");
        assertThat(acquire("1s")).isEqualTo(409);
        Files.createFile(dir.resolve("go"));
        assertThat(lockProcess.waitFor()).isEqualTo(128 + 15);
        assertThat(read("status")).isEqualTo("0");
        assertThat(acquire("0s")).isEqualTo(200);
    }

    @Test
    void lockIsRenewedWhileDaemonizedChildRunsDespiteUnrelatedSignals() throws Exception {
        Process lockProcess =
                startLockCommand("4s", "setsid sh worker & exit 7", "READY; " + WAIT_FOR_GO_FILE);

        for (String name : List.of("USR1", "ALRM", "40")) {
            signal(name, lockProcess.pid());
        }

        assertThat(acquire("5s")).isEqualTo(409);
        Files.createFile(dir.resolve("go"));
        assertThat(lockProcess.waitFor()).as(read("out")).isEqualTo(7);
        assertThat(acquire("0s")).isEqualTo(200);
    }

    @ParameterizedTest
    @ValueSource(strings = {"KILL", "STOP"})
    void commandIsKilledIfLockProcessIsKilledOrSuspended(String name) throws Exception {
        Process lockProcess =
                startLockCommand("3s", "sh worker; true", "READY; " + WAIT_FOR_GO_FILE);
        ProcessHandle worker = started.getLast();

        signal(name, lockProcess.pid());

        // The killed worker may remain a zombie while the lock process is suspended.
        // A zombie has no command.
        await("the worker is killed", () -> worker.info().command().isEmpty());
        assertThat(acquire("50s")).isEqualTo(200);
    }
}
