package coterie.client;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.io.BufferedReader;
import java.io.IOException;
import java.io.InputStreamReader;
import java.io.UncheckedIOException;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.net.Socket;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/**
 * Tests change feeds, watches and lock waits against a server socket on which the test plays the
 * node.
 */
class LongPollTest {
    /** The limit of the other modules' waits. JUnit's timeout cannot interrupt a socket. */
    private static final int LIMIT_MILLIS = 1_000 * Integer.getInteger("tests.await.seconds", 180);

    private static final String PAGE =
            "{\"events\":[{\"key\":\"stray\",\"json\":\"seven\"},{\"key\":\"ann\",\"json\":7}],"
                    + "\"cursor\":\"next\",\"caughtUp\":true}";

    @AutoClose
    private final ServerSocket mockNode = new ServerSocket(0, 8, InetAddress.getLoopbackAddress());

    @AutoClose
    private final Coterie client =
            Coterie.builder("http://127.0.0.1:" + mockNode.getLocalPort())
                    .directRouting(false)
                    .timeout(Duration.ofDays(1))
                    .maxConnections(1)
                    .build();

    private final Bucket<Integer> bucket = client.bucket("b", Codec.json(Integer.class), Math::max);

    LongPollTest() throws IOException {
        mockNode.setSoTimeout(LIMIT_MILLIS);
    }

    /** Accepts a connection, and reads the headers of its request. */
    private Socket accept(String target) throws IOException {
        Socket socket = mockNode.accept();
        socket.setSoTimeout(LIMIT_MILLIS);
        BufferedReader in =
                new BufferedReader(new InputStreamReader(socket.getInputStream(), UTF_8));
        assertThat(in.lines().takeWhile(line -> !line.isEmpty()).toList().get(0)).contains(target);
        return socket;
    }

    private void respond(String target, String body) throws IOException {
        try (Socket socket = accept(target)) {
            socket.getOutputStream()
                    .write(
                            ("HTTP/1.1 200 OK\r\nCoterie-Cluster: c\r\nConnection: close\r\nContent-Length: "
                                            + body.length()
                                            + "\r\n\r\n"
                                            + body)
                                    .getBytes(UTF_8));
        }
    }

    @ParameterizedTest
    @ValueSource(strings = {"/changes/", "?wait=", "/locks/", "/kv/"})
    void cancellingARequestClosesItsConnectionWithoutARetry(String target) throws IOException {
        CompletableFuture<?> request =
                switch (target) {
                    case "/changes/" ->
                            bucket.changes(
                                    "c", ChangeOptions.DEFAULT.waiting(Duration.ofSeconds(50)));
                    case "?wait=" -> bucket.watch(new Versioned<>("k", Optional.of(1), null));
                    case "/locks/" -> client.lock("l").waitUpTo(Duration.ofHours(1)).acquire();
                    default -> bucket.get("k");
                };
        if (target.equals("?wait=")) {
            respond("/k", "1");
        }
        try (Socket socket = accept(target)) {
            request.cancel(false);
            socket.getInputStream().readAllBytes();
        }
        if (target.equals("/locks/")) {
            respond("GET /v1/locks/l", "{}");
        }
        CompletableFuture<Versioned<Integer>> next = bucket.get("next");
        respond("/next", "2");
        assertThat(next.join().value()).contains(2);
    }

    @Test
    void undecodableValueIsReportedByKeyAndCanBeSkipped() throws IOException {
        for (boolean isStrong : List.of(false, true)) {
            CompletableFuture<?> failing =
                    isStrong
                            ? client.strongBucket("b", Codec.json(Integer.class)).changes("c")
                            : bucket.changes("c");
            respond("/changes/", PAGE);
            assertThatThrownBy(failing::join)
                    .hasCauseInstanceOf(UncheckedIOException.class)
                    .hasMessageContaining("'stray'");
        }
        List<String> skipped = new ArrayList<>();
        CompletableFuture<ChangePage<Integer>> page =
                bucket.changes(
                        "c",
                        ChangeOptions.DEFAULT
                                .onUndecodable((key, failure) -> skipped.add(key))
                                .limit(9));
        respond("/changes/", PAGE);
        assertThat(page.join().events()).extracting(Versioned::key).containsExactly("ann");
        assertThat(page.join().cursor()).isEqualTo("next");
        assertThat(skipped).containsExactly("stray");
    }
}
