package coterie.cli.node;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.junit.jupiter.api.Assumptions.assumeTrue;

import coterie.cli.api.ApiClient;
import coterie.cli.testkit.CliResult;
import coterie.cli.testkit.NodeUnderTest;
import coterie.cli.testkit.RandomText;
import coterie.http.admin.BackupRoutes;
import coterie.ring.await.Await;
import java.io.IOException;
import java.io.OutputStream;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.UUID;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/**
 * Starts a node on a full tmpfs, which also holds its temporary files. Skipped if the user may not
 * mount one.
 */
@Tag("ci")
class FullDiskStartTest {

    private static final int VALUE_BYTES = 500_000;

    @TempDir private Path directory;

    private final List<Integer> ports = NodeUnderTest.freePorts(2);

    private Path disk() {
        return directory.resolve("disk");
    }

    @BeforeEach
    void mount() throws IOException, InterruptedException {
        Files.createDirectories(disk());
        assumeTrue(
                run("mount", "-t", "tmpfs", "-o", "size=40m", "tmpfs", disk().toString()) == 0,
                "this user may not mount a small disk");
    }

    @AfterEach
    void unmount() throws IOException, InterruptedException {
        run("umount", disk().toString());
    }

    private static int run(String... command) throws IOException, InterruptedException {
        try {
            return new ProcessBuilder(command)
                    .redirectErrorStream(true)
                    .redirectOutput(ProcessBuilder.Redirect.DISCARD)
                    .start()
                    .waitFor();
        } catch (IOException e) {
            return -1;
        }
    }

    private NodeUnderTest serve() {
        return NodeUnderTest.start(
                directory,
                List.of("-Djava.io.tmpdir=" + disk()),
                "serve",
                "--id",
                "n1",
                "--cluster",
                "n1=127.0.0.1:" + ports.getFirst(),
                "--http",
                "127.0.0.1:" + ports.getLast(),
                "--data",
                disk().resolve("data").toString(),
                "--storage.shards",
                "1",
                "--storage.reserve",
                "4MiB");
    }

    private CliResult runCommand(String... arguments) {
        String[] withUrl = List.of(arguments).toArray(new String[arguments.length + 2]);
        withUrl[arguments.length] = "--url";
        withUrl[arguments.length + 1] = "http://127.0.0.1:" + ports.getLast();
        return CliResult.run(withUrl);
    }

    private int writeUntilDiskIsFull() {
        String value = RandomText.of(VALUE_BYTES);
        for (int i = 0; ; i++) {
            CliResult put = runCommand("put", "b", "k" + i, value);
            if (put.status() != 0) {
                assertThat(put.err()).startsWith("insufficient-storage: ");
                return i;
            }
        }
    }

    private static void fillRemainingSpace(Path file) throws IOException {
        try (OutputStream out = Files.newOutputStream(file)) {
            for (byte[] chunk = new byte[4096]; ; ) {
                out.write(chunk);
            }
        } catch (IOException diskFull) {
            assertThat(Files.size(file)).isPositive();
        }
    }

    @ParameterizedTest
    @ValueSource(booleans = {true, false})
    void nodeStartsOnFullDiskAndServesStoredValues(boolean wasStoppedGracefully)
            throws IOException {
        int written = fillAndStop(wasStoppedGracefully);
        fillRemainingSpace(disk().resolve("another-program"));
        assertServes(written);
    }

    @Test
    void nodeStartsOnFullDiskWithoutExtractedNativeLibraries() throws IOException {
        int written = fillAndStop(true);
        for (Path file :
                List.of(
                        Path.of("lmdb.so"),
                        Path.of("zstd.so"),
                        Path.of("libjffi-1.2.so"),
                        Path.of(""))) {
            Files.delete(disk().resolve("data/native").resolve(file));
        }
        fillRemainingSpace(disk().resolve("another-program"));
        assertServes(written);
    }

    @ParameterizedTest
    @ValueSource(booleans = {true, false})
    void backupThatFillsTheDiskGivesWayToWritesUnlessItIsPreferred(boolean isPreferred) {
        try (NodeUnderTest node = serve()) {
            assertThat(node.nextLine()).startsWith("ready ");
            ApiClient api = new ApiClient("http://127.0.0.1:" + ports.getLast());
            Map<String, String> headers =
                    Map.of(BackupRoutes.PREFER_HEADER, String.valueOf(isPreferred));
            String[] path = new String[1];
            Await.until(
                    "the node holds a snapshot",
                    () -> {
                        path[0] = "/v1/node/backups/" + UUID.randomUUID();
                        return Stream.of("/prepare", "/pause", "/resume")
                                .map(step -> api.request("POST", path[0] + step, headers, null))
                                .allMatch(response -> response.status() == 200);
                    });

            // Only flushes make the file grow, and they merge the writes of a key.
            byte[] value = RandomText.of(VALUE_BYTES).getBytes(UTF_8);
            Map<String, String> overwrite = Map.of("Coterie-Overwrite", "true");
            int status = 204;
            for (int i = 0; i < 200 && status == 204; i++) {
                status = api.request("PUT", "/v1/kv/b/k" + i % 10, overwrite, value).status();
            }

            assertThat(status).isEqualTo(isPreferred ? 507 : 204);
            ApiClient.ApiResponse download = api.get(path[0]);
            assertThat(download.status()).isEqualTo(isPreferred ? 200 : 409);
            if (!isPreferred) {
                assertThat(new String(download.body(), UTF_8))
                        .contains("the node's disk is full", "--prefer-backup");
            }
            runCommand("put", "b", "after", "v").assertSuccess();
        }
    }

    private int fillAndStop(boolean gracefully) {
        int written;
        try (NodeUnderTest node = serve()) {
            assertThat(node.nextLine()).startsWith("ready ");
            written = writeUntilDiskIsFull();
            assertThat(written).isPositive();
            if (gracefully) {
                node.terminate();
                assertThat(node.exitStatus()).isZero();
            }
        }
        return written;
    }

    private void assertServes(int written) {
        try (NodeUnderTest node = serve()) {
            assertThat(node.nextLine()).startsWith("ready ");
            assertThat(runCommand("get", "b", "k" + (written - 1)).out()).hasSize(VALUE_BYTES);
            assertThat(runCommand("put", "b", "new", "x").err())
                    .startsWith("insufficient-storage: ");
            assertThat(runCommand("delete", "b", "k0")).isEqualTo(new CliResult(0, "", ""));
            assertThat(runCommand("get", "b", "k0").err()).startsWith("not-found: ");
        }
    }
}
