package coterie.cli.endtoend.cluster;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import coterie.cli.api.ApiClient;
import coterie.cli.testkit.ArchivedClasses;
import coterie.cli.testkit.EmbeddedCluster;
import coterie.cli.testkit.NodeUnderTest;
import coterie.config.SettingSources;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.concurrent.TimeUnit;
import jdk.jfr.Recording;
import jdk.jfr.consumer.RecordingFile;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Tests that neither disk syncs nor log output block an event loop. */
@Tag("ci")
class BlockingCallsTest {

    /** Enough requests for their debug log lines to fill a pipe several times. */
    private static final int REQUESTS = 600;

    private static final String LONG_KEY = "k".repeat(400);

    @TempDir private Path directory;

    private final List<Process> nodes = new ArrayList<>();

    @AfterEach
    void killNodes() throws InterruptedException {
        for (Process node : nodes) {
            node.destroyForcibly().waitFor();
        }
    }

    @Test
    void noEventLoopSyncsAFile() throws Exception {
        Path events = directory.resolve("events.jfr");
        try (Recording recording = new Recording()) {
            recording.enable("jdk.FileForce").withoutThreshold();
            recording.start();
            try (EmbeddedCluster cluster =
                    new EmbeddedCluster(directory, 1, new SettingSources()).awaitClusterId()) {
                cluster.run(0, "put", "b", "k", "v").assertSuccess();
                assertThat(Files.readString(directory.resolve("n1/coterie.folder")))
                        .doesNotContainPattern("(?m)^format [12]$");
            }
            recording.dump(events);
        }

        assertThat(RecordingFile.readAllEvents(events))
                .filteredOn(event ->
                        String.valueOf(event.getString("path")).startsWith(directory.toString()))
                .extracting(event -> event.getThread().getJavaName())
                .isNotEmpty()
                .noneMatch(thread -> thread.contains("eventloop"));
    }

    @Test
    void aNodeServesAndStopsWhileNobodyReadsItsLog() throws Exception {
        Process node = nodeWithFullPipe();

        node.toHandle().destroy();

        assertThat(node.waitFor()).isZero();
    }

    @Test
    void queuedLinesAreWrittenBeforeTheNodeExits() throws Exception {
        Process node = nodeWithFullPipe();

        node.toHandle().destroy();

        // A slow reader, so that lines are still queued when the node has stopped.
        StringBuilder log = new StringBuilder();
        do {
            log.append(new String(node.getErrorStream().readNBytes(32_768), UTF_8));
        } while (!node.waitFor(200, TimeUnit.MILLISECONDS));
        log.append(new String(node.getErrorStream().readAllBytes(), UTF_8));
        assertThat(log.toString().lines().filter(line -> line.contains(LONG_KEY)).count())
                .isEqualTo(REQUESTS);
        assertThat(node.exitValue()).isZero();
    }

    @Test
    void aLogbackFileDoesNotMakeLoggingBlock() throws Exception {
        Path file =
                Files.writeString(
                        directory.resolve("logback.xml"),
                        """
                        <configuration>
                          <appender name="err" class="ch.qos.logback.core.ConsoleAppender">
                            <target>System.err</target>
                            <encoder><pattern>%file %msg%n</pattern></encoder>
                          </appender>
                          <logger name="coterie" level="debug"><appender-ref ref="err"/></logger>
                        </configuration>
                        """);

        Process node = nodeWithFullPipe("-Dlogback.configurationFile=" + file);

        node.toHandle().destroy();
        assertThat(node.errorReader(UTF_8).lines()).contains("Timeline.java n1 has stopped");
    }

    private Process nodeWithFullPipe(String... javaOptions) throws IOException {
        List<String> command = new ArrayList<>(ArchivedClasses.javaCommand());
        command.addAll(List.of(javaOptions));
        command.addAll(
                List.of(
                        "coterie.cli.Main",
                        "serve",
                        "--id=n1",
                        "--data=" + directory.resolve("n1"),
                        "--http=127.0.0.1:0",
                        "--cluster=n1=127.0.0.1:" + NodeUnderTest.freePorts(1).getFirst(),
                        "--log.level=debug"));
        Process node = new ProcessBuilder(command).start();
        nodes.add(node);
        ApiClient api = new ApiClient(node.inputReader(UTF_8).readLine().replace("ready ", ""));
        for (int i = 0; i < REQUESTS; i++) {
            assertThat(api.get("/v1/kv/b/" + LONG_KEY).status()).isEqualTo(404);
        }
        assertThat(api.request("PUT", "/v1/buckets/b", Map.of(), "{}".getBytes(UTF_8)).status())
                .isEqualTo(200);
        return node;
    }
}
