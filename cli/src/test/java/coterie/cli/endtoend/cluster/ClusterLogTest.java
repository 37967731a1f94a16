package coterie.cli.endtoend.cluster;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import coterie.cli.testkit.ArchivedClasses;
import coterie.cli.testkit.CliResult;
import coterie.cli.testkit.NodeUnderTest;
import coterie.cli.testkit.PartitionableCluster;
import java.io.IOException;
import java.io.PrintStream;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.regex.Pattern;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

@Tag("ci")
class ClusterLogTest {

    @TempDir private Path directory;

    @Test
    void theLogTellsTheStoryOfAnIncident() throws Exception {
        List<String> command = new ArrayList<>(ArchivedClasses.javaCommand());
        command.addAll(
                List.of(
                        "coterie.cli.Main",
                        "dev",
                        "--ring.lease=2s",
                        "--data=" + directory.resolve("data"),
                        "--http-port=" + NodeUnderTest.freePorts(3).getFirst()));
        Process dev =
                new ProcessBuilder(command)
                        .redirectError(directory.resolve("log").toFile())
                        .start();
        try (PrintStream prompt = new PrintStream(dev.getOutputStream(), true, UTF_8)) {
            String url = "--url=" + dev.inputReader(UTF_8).readLine().split(" ", -1)[1];
            awaitLines("n1 starts Coterie \\d", "n1 is ready", "the metadata leader is n\\d");

            prompt.println("kill n2\nkill n3");
            awaitLines(
                    "member n2 is unreachable",
                    "member n3 is unreachable",
                    "no metadata leader",
                    "n1 has no ring lease");
            CliResult.run("put", "b", "k", "v", "--w=1", "--quorum=sloppy", url).assertSuccess();
            awaitLines("hints for n2 are pending: 1");

            prompt.println("start n2");
            awaitLines(
                    "member n2 is starting",
                    "member n2 is reachable and reports no fault",
                    "n1 has regained its ring lease",
                    "hints for n2 are drained");

            CliResult.run("remove", "n3", "--force", url).assertSuccess();
            awaitLines("ring epoch \\d+: the removal of n3 has begun");

            prompt.println("quit");
            assertThat(dev.waitFor()).isZero();
            awaitLines("n1 is stopping", "n1 has stopped");
            assertThat(log().lines().filter(line -> line.contains(" INFO ")))
                    .anyMatch(line -> line.contains("OutgoingConnection"))
                    .allMatch(line -> line.contains("node=n"));
        } finally {
            dev.destroyForcibly().waitFor();
            System.err.println(log());
        }
    }

    private void awaitLines(String... messages) {
        for (String message : messages) {
            Pattern line = Pattern.compile("INFO coterie.cluster - " + message + ".* node=n1\n");
            PartitionableCluster.await(message, () -> line.matcher(log()).find());
        }
    }

    private String log() {
        try {
            return Files.readString(directory.resolve("log"));
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }
}
