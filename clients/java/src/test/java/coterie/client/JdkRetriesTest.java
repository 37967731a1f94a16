package coterie.client;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.nio.file.Path;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** The JDK reads its setting for retries only once, so the client runs in a JVM of its own. */
@Tag("ci")
class JdkRetriesTest {
    @AutoClose private final MockNode node = new MockNode();

    JdkRetriesTest() throws IOException {}

    /** Exits with 0 only if its write has failed with an unknown outcome. */
    static final class Program {
        private Program() {}

        static void main(String[] urls) {
            try (BlockingCoterie client = Coterie.builder(urls).attempts(1).build().blocking()) {
                client.maps("b").update("k", map -> map.increment("n", 1));
            } catch (CoterieException e) {
                System.exit(e.mayHaveApplied() ? 0 : 1);
            }
            System.exit(2);
        }
    }

    @Test
    void theJdkCannotRepeatAWrite() throws IOException, InterruptedException {
        node.respondWith("drop");

        Process program =
                new ProcessBuilder(
                                Path.of(System.getProperty("java.home"), "bin", "java").toString(),
                                "-Djdk.httpclient.enableAllMethodRetry=true",
                                "-cp",
                                System.getProperty("java.class.path"),
                                Program.class.getName(),
                                node.url())
                        .start();

        assertThat(program.waitFor()).isZero();
        assertThat(node.count("POST")).isEqualTo(1);
    }
}
