package coterie.client;

import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import javax.net.ssl.SSLContext;
import org.assertj.core.api.ThrowableAssert.ThrowingCallable;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** An option that cannot work is named before any request, and a harmless one is accepted. */
class WrongOptionsTest {
    @AutoClose private final MockNode node = new MockNode();
    @AutoClose private final Coterie client = node.builder().build();

    WrongOptionsTest() throws IOException {}

    private static void assertNames(String option, ThrowingCallable call) {
        assertThatThrownBy(call).hasMessageContaining(option).hasMessageNotContaining("secret");
    }

    @Test
    void aWrongOptionIsNamed() {
        assertNames("URL", () -> Coterie.of("http://127.0.0.1:81010"));
        assertNames("URL", () -> Coterie.of("http://127.0.0.1:port"));
        assertNames("timeout", () -> client.withTimeout(Duration.ZERO));
        assertNames("Authorization", () -> client.with("Authorization", "secret\nword"));
        assertNames("ttl", () -> client.lock("l").ttl(Duration.ofMillis(999)));
        assertNames("limit", () -> ChangeOptions.DEFAULT.limit(1_001));
        assertNames("part", () -> ChangeOptions.DEFAULT.part(3, 2));
        assertNames("limit", () -> Range.prefix("a/").limit(0));
    }

    @Test
    void aWrongTlsOptionIsNamed(@TempDir Path directory) {
        Coterie.Builder builder = Coterie.builder("https://" + node.address());
        Path file = directory.resolve("ca.pem");
        assertNames("ca.pem", () -> builder.trust(file));
        assertNames("ca.pem", () -> builder.trust(Files.writeString(file, "text")));
        assertNames("ca.pem", () -> builder.trust(Files.writeString(file, "")).build());
        assertNames("tls", () -> builder.tls(SSLContext.getInstance("TLS")).build());
    }

    @Test
    void harmlessOptionsStayAccepted(@TempDir Path directory) throws Exception {
        Path empty = Files.createFile(directory.resolve("ca.pem"));
        try (Coterie lenient =
                node.builder().attempts(0).trust(empty).timeout(Duration.ofDays(1)).build()) {
            lenient.deleteProperties("b").join();
        }
        Coterie.of(node.url(), "http://127.0.0.1:81010").close();
    }
}
