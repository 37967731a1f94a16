package coterie.cli.transfer;

import static org.assertj.core.api.Assertions.assertThat;

import coterie.cli.api.ApiClient;
import coterie.cli.testkit.CliResult;
import coterie.cli.testkit.NodeUnderTest;
import coterie.config.Setting;
import coterie.config.SettingSources;
import coterie.config.Settings;
import coterie.ring.NodeId;
import coterie.server.HostContext;
import coterie.server.local.LocalCluster;
import java.io.ByteArrayInputStream;
import java.io.IOException;
import java.io.InputStream;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/**
 * Tests imports into an in-process cluster of three nodes, with hints and anti-entropy repair
 * disabled.
 */
class ImportTest {

    @TempDir private static Path directory;

    private static LocalCluster cluster;

    @BeforeAll
    static void startCluster() throws Exception {
        HostContext host =
                new HostContext(
                        1,
                        "test",
                        error -> {
                            throw new IllegalStateException(error);
                        });
        cluster =
                new LocalCluster(
                        3,
                        NodeUnderTest.freePorts(3).getFirst(),
                        Files.createDirectory(directory.resolve("cluster")),
                        Settings.from(
                                new SettingSources()
                                        .flag(Setting.HINTS_ENABLED, "false")
                                        .flag(Setting.ANTI_ENTROPY_ENABLED, "false")),
                        host);
        cluster.start();
    }

    @AfterAll
    static void stopCluster() throws Exception {
        cluster.stop();
    }

    private static CliResult run(String... arguments) {
        List<String> commandLine = new ArrayList<>(List.of(arguments));
        commandLine.add("--url");
        commandLine.add(cluster.urls().getFirst());
        return CliResult.run(commandLine.toArray(String[]::new));
    }

    private static CliResult importText(String bucket, String text, String... options)
            throws IOException {
        Path file = Files.writeString(directory.resolve(bucket), text);
        List<String> commandLine = new ArrayList<>(List.of("import", bucket, file.toString()));
        commandLine.addAll(List.of(options));
        return run(commandLine.toArray(String[]::new));
    }

    private static String get(String bucket, String key) {
        return run("get", bucket, key).out();
    }

    @Test
    void keyIsTextOfNestedOrDottedField() throws IOException {
        String objects =
                """
                {"_id":{"$oid":"65a"},"a.b":1.10}
                {"_id":{"$oid":5e3},"a.b":"x","a":{"b":"y"}}
                """;
        assertThat(importText("deep", objects, "--key-field", "_id.$oid").status()).isZero();
        assertThat(run("keys", "deep").out()).isEqualTo("5e3\n65a\n");
        assertThat(importText("dotted", objects, "--key-field", "a.b").status()).isZero();
        assertThat(run("keys", "dotted").out()).isEqualTo("1.10\nx\n");
        assertThat(importText("none", objects, "--key-field", "_id").err())
                .contains("bad-line: line 1 has no field '_id'");
    }

    @Test
    void lastStreamedLineForSameKeyWinsWithoutSiblings() {
        byte[] weakQuorums = "{\"r\":1,\"w\":1}".getBytes(StandardCharsets.UTF_8);
        new ApiClient(cluster.urls().getFirst())
                .request(
                        "PUT",
                        "/v1/buckets/again",
                        Map.of("Content-Type", "application/json"),
                        weakQuorums)
                .requireSuccess();
        StringBuilder lines = new StringBuilder();
        for (int i = 0; i < 400; i++) {
            lines.append("{\"id\":" + i % 8 + ",\"n\":" + i + "}\n");
        }
        InputStream before = System.in;
        System.setIn(new ByteArrayInputStream(lines.toString().getBytes(StandardCharsets.UTF_8)));
        try {
            run("import", "again", "-", "--key-field=id", "--last-wins").assertSuccess();
        } finally {
            System.setIn(before);
        }
        for (int key = 0; key < 8; key++) {
            assertThat(get("again", String.valueOf(key)))
                    .isEqualTo("{\"id\":" + key + ",\"n\":" + (392 + key) + "}");
        }
    }

    @Test
    void rejectedLineIsReportedAndSkippedOnlyWithContinue() throws IOException {
        String lines =
                """
                {"id":"first"}
                {"id":"%s"}
                {"id":
                {"name":"no id"}
                {"id":"last"}
                """
                        .formatted("x".repeat(401));
        CliResult stopped = importText("stopped", lines, "--key-field", "id");
        assertThat(stopped.status()).isEqualTo(1);
        assertThat(stopped.err()).contains("key-too-long: ", "(line 2)");
        assertThat(run("keys", "stopped").out()).isEqualTo("first\n");

        CliResult continued = importText("continued", lines, "--key-field", "id", "--continue");
        assertThat(continued.status()).isEqualTo(1);
        assertThat(continued.err().lines().sorted())
                .hasSize(4)
                .satisfiesExactly(
                        summary ->
                                assertThat(summary)
                                        .isEqualTo("imported 2: 2 stored, 0 unchanged, 3 refused"),
                        line -> assertThat(line).startsWith("refused bad-line: line 3 is not JSON"),
                        line ->
                                assertThat(line)
                                        .startsWith("refused bad-line: line 4 has no field"),
                        line ->
                                assertThat(line)
                                        .startsWith("refused key-too-long: ")
                                        .endsWith("(line 2)"));
        assertThat(run("keys", "continued").out()).isEqualTo("first\nlast\n");
    }

    @Test
    void multiLineObjectIsMinifiedAndSingleLineObjectIsUnchanged() throws IOException {
        assertThat(
                        importText(
                                        "layout",
                                        "[{\r\n  \"id\": 1,\r\n  \"t\": \"a  b \\\" {\"\r\n}, {\"id\": 2}]",
                                        "--key-field",
                                        "id")
                                .status())
                .isZero();
        assertThat(get("layout", "1")).isEqualTo("{\"id\":1,\"t\":\"a  b \\\" {\"}");
        assertThat(get("layout", "2")).isEqualTo("{\"id\": 2}");
    }

    @Test
    void exportThroughRestartedNodeIncludesWritesItMissed() throws Exception {
        NodeId first = new NodeId("n1");
        cluster.kill(first);
        for (int i = 10; i < 30; i++) {
            CliResult put =
                    CliResult.run("put", "missed", "k" + i, "x", "--url", cluster.urls().get(1));
            assertThat(put.status()).as(put.err()).isZero();
        }
        cluster.start(first);

        assertThat(run("export", "missed").out().lines()).hasSize(20);
    }

    @Test
    void keysCommandEscapesLineBreaks() {
        run("put", "lines", "a%0Ab", "x");
        run("put", "lines", "a%0D%E2%80%A8b", "x");
        assertThat(run("keys", "lines").out()).isEqualTo("a%0Ab\na%0D%E2%80%A8b\n");
        assertThat(get("lines", "a%0D%E2%80%A8b")).isEqualTo("x");
    }
}
