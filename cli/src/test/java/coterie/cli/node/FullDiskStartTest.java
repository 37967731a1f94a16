package coterie.cli.node;

import static org.assertj.core.api.Assertions.assertThat;
import static org.junit.jupiter.api.Assumptions.assumeTrue;

import coterie.cli.testkit.Ended;
import coterie.cli.testkit.NodeUnderTest;
import java.io.IOException;
import java.io.OutputStream;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/**
 * A node whose disk is really full when it starts: a small one in memory, where the test may mount
 * it. Temporary files have no room either.
 */
@Timeout(120)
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

    private Ended client(String... arguments) {
        String[] all = List.of(arguments).toArray(new String[arguments.length + 2]);
        all[arguments.length] = "--url";
        all[arguments.length + 1] = "http://127.0.0.1:" + ports.getLast();
        return Ended.of(all);
    }

    private int fill() {
        for (int i = 0; ; i++) {
            Ended put = client("put", "b", "k" + i, "x".repeat(VALUE_BYTES));
            if (put.status() != 0) {
                assertThat(put.err()).startsWith("insufficient-storage: ");
                return i;
            }
        }
    }

    private static void takeAllThatIsLeft(Path file) throws IOException {
        try (OutputStream out = Files.newOutputStream(file)) {
            for (byte[] chunk = new byte[4096]; ; ) {
                out.write(chunk);
            }
        } catch (IOException full) {
            assertThat(Files.size(file)).isPositive();
        }
    }

    @ParameterizedTest
    @ValueSource(booleans = {true, false})
    void itStartsAndServesWhatItHolds(boolean wasStoppedInOrder) throws IOException {
        int written = fillAndEnd(wasStoppedInOrder);
        takeAllThatIsLeft(disk().resolve("another-program"));
        assertServes(written);
    }

    @Test
    void itStartsInADirectoryOfAVersionThatKeptNoLibrary() throws IOException {
        int written = fillAndEnd(true);
        for (Path file : List.of(Path.of("lmdb.so"), Path.of("libjffi-1.2.so"), Path.of(""))) {
            Files.delete(disk().resolve("data/native").resolve(file));
        }
        takeAllThatIsLeft(disk().resolve("another-program"));
        assertServes(written);
    }

    private int fillAndEnd(boolean inOrder) {
        int written;
        try (NodeUnderTest node = serve()) {
            assertThat(node.line()).startsWith("ready ");
            written = fill();
            assertThat(written).isPositive();
            if (inOrder) {
                node.terminate();
                assertThat(node.exitStatus()).isZero();
            }
        }
        return written;
    }

    private void assertServes(int written) {
        try (NodeUnderTest node = serve()) {
            assertThat(node.line()).startsWith("ready ");
            assertThat(client("get", "b", "k" + (written - 1)).out()).hasSize(VALUE_BYTES);
            assertThat(client("put", "b", "new", "x").err()).startsWith("insufficient-storage: ");
            assertThat(client("delete", "b", "k0")).isEqualTo(new Ended(0, "", ""));
            assertThat(client("get", "b", "k0").err()).startsWith("not-found: ");
        }
    }
}
