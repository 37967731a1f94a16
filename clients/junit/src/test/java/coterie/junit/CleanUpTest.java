package coterie.junit;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardWatchEventKinds;
import java.nio.file.WatchService;
import java.util.List;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

@Tag("ci")
class CleanUpTest {

    @TempDir private Path directory;

    /** Stands for a test JVM. It uses a cluster until its standard input ends. */
    static final class Application {
        private Application() {}

        public static void main(String[] options) throws IOException {
            CoterieCluster cluster = CoterieCluster.of(options.length == 0 ? 1 : 3, options);
            cluster.acquire("test");
            System.out.println(cluster.urls().size() + " nodes");
            System.in.readAllBytes();
            cluster.release("test");
        }
    }

    private static Process start(Path temporary, String... options) throws IOException {
        ProcessBuilder builder =
                new ProcessBuilder(
                        System.getProperty("java.home") + "/bin/java",
                        "-Djava.io.tmpdir=" + temporary,
                        "-cp",
                        System.getProperty("java.class.path"),
                        Application.class.getName());
        builder.command().addAll(List.of(options));
        builder.environment().put("COTERIE_CONFIG", "meant-for-another-cluster.yaml");
        return builder.redirectError(ProcessBuilder.Redirect.INHERIT).start();
    }

    @Test
    void finishedTestLeavesNothing() throws Exception {
        runAndCheckCleanUp(1);
    }

    @Test
    @Tag("long")
    @Tag("processes")
    void finishedTestLeavesNothingOfTwoRegions() throws Exception {
        runAndCheckCleanUp(6, "--regions=2", "--wan-delay=0");
    }

    private void runAndCheckCleanUp(int nodes, String... options) throws Exception {
        Path temporary = Files.createDirectory(directory.resolve("with a space"));
        Process application = start(temporary, options);
        assertThat(application.inputReader(UTF_8).readLine()).isEqualTo(nodes + " nodes");
        List<ProcessHandle> processes = application.descendants().toList();
        assertThat(temporary).isDirectoryRecursivelyContaining("glob:**/n" + nodes);

        application.getOutputStream().close();

        assertThat(application.waitFor()).isZero();
        assertThat(processes).isNotEmpty().noneMatch(ProcessHandle::isAlive);
        assertThat(temporary).isEmptyDirectory();
    }

    @Test
    void killedTestJvmLeavesNothing() throws Exception {
        Process application = start(directory);
        assertThat(application.inputReader(UTF_8).readLine()).isEqualTo("1 nodes");
        List<ProcessHandle> servers =
                application.children().flatMap(ProcessHandle::children).toList();
        try (WatchService deletions = directory.getFileSystem().newWatchService()) {
            directory.register(deletions, StandardWatchEventKinds.ENTRY_DELETE);
            application.toHandle().destroyForcibly();
            deletions.take();
            assertThat(servers).isNotEmpty().noneMatch(ProcessHandle::isAlive);
            assertThat(directory).isEmptyDirectory();
        } finally {
            servers.forEach(ProcessHandle::destroyForcibly);
        }
    }

    @Test
    void failedStartReportsItsCauseAndLeavesNoProcess() {
        assertThatThrownBy(() -> CoterieCluster.of(65).acquire("test"))
                .hasMessageContaining("--nodes '65' is not from 1 to 64");
        assertThat(ProcessHandle.current().descendants())
                .noneMatch(
                        process -> process.info().commandLine().orElse("").contains("--nodes=65"));
    }
}
