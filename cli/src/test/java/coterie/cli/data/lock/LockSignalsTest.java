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
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.condition.EnabledOnOs;
import org.junit.jupiter.api.condition.OS;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** No process of a command runs without the lock, whatever happens to {@code coterie lock}. */
@Tag("ci")
@Timeout(90)
@EnabledOnOs(OS.LINUX)
class LockSignalsTest {

    private static final String UNTIL_TOLD = "until [ -e go ]; do sleep 0.05; done";

    @TempDir private Path dir;

    @AutoClose private final ApiServer api = new ApiServer(3, new FakeStrongKeys());

    private final List<ProcessHandle> started = new ArrayList<>();

    @AfterEach
    void killLeftovers() {
        started.addAll(started.stream().flatMap(ProcessHandle::descendants).toList());
        started.forEach(ProcessHandle::destroyForcibly);
    }

    /** Runs a script, in which {@code sh worker} is the worker, in a new process group. */
    private Process lock(String ttl, String script, String worker) throws IOException {
        Files.writeString(
                dir.resolve("worker"), worker.replace("READY", "echo $$ >tmp; mv tmp pid"));
        List<String> command = new ArrayList<>(List.of("setsid"));
        command.addAll(ArchivedClasses.java());
        command.addAll(List.of("coterie.cli.Main", "lock", "job", "--ttl", ttl, "--url", url()));
        command.addAll(List.of("--", "sh", "-c", script));
        Process wrapper =
                new ProcessBuilder(command)
                        .directory(dir.toFile())
                        .redirectErrorStream(true)
                        .redirectOutput(dir.resolve("out").toFile())
                        .start();
        started.add(wrapper.toHandle());
        awaitFile("pid");
        started.add(ProcessHandle.of(Long.parseLong(read("pid"))).orElseThrow());
        return wrapper;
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
        String cleanUp = "touch cleaning; sh -c \"" + UNTIL_TOLD + "\"; echo $? >status; exit";
        Process wrapper =
                lock("30s", "sh worker; true", "trap '" + cleanUp + "' TERM; READY; " + UNTIL_TOLD);

        signal("TERM", -wrapper.pid());

        awaitFile("cleaning");
        assertThat(acquire("1s")).isEqualTo(409);
        Files.createFile(dir.resolve("go"));
        assertThat(wrapper.waitFor()).isEqualTo(128 + 15);
        assertThat(read("status")).isEqualTo("0");
        assertThat(acquire("0s")).isEqualTo(200);
    }

    @Test
    void theLockIsRenewedForADaemonOfTheCommandDespiteOtherSignals() throws Exception {
        Process wrapper = lock("4s", "setsid sh worker & exit 7", "READY; " + UNTIL_TOLD);

        for (String name : List.of("USR1", "ALRM", "40")) {
            signal(name, wrapper.pid());
        }

        assertThat(acquire("5s")).isEqualTo(409);
        Files.createFile(dir.resolve("go"));
        assertThat(wrapper.waitFor()).as(read("out")).isEqualTo(7);
        assertThat(acquire("0s")).isEqualTo(200);
    }

    @ParameterizedTest
    @ValueSource(strings = {"KILL", "STOP"})
    void theCommandIsKilledIfTheWrapperCannotRenew(String name) throws Exception {
        Process wrapper = lock("3s", "sh worker; true", "READY; " + UNTIL_TOLD);
        ProcessHandle worker = started.getLast();

        signal(name, wrapper.pid());

        // A zombie, which the stopped wrapper cannot reap, has no command.
        await("the worker is killed", () -> worker.info().command().isEmpty());
        assertThat(acquire("10s")).isEqualTo(200);
    }
}
