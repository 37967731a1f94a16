package coterie.cli.transfer;

import static org.assertj.core.api.Assertions.assertThat;

import com.sun.net.httpserver.HttpServer;
import coterie.cli.testkit.CliResult;
import coterie.cli.testkit.NodeUnderTest;
import java.io.IOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.ServerSocket;
import java.net.Socket;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.concurrent.CountDownLatch;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Tests imports that end prematurely, against a mock node. */
@Tag("ci")
class InterruptedImportTest {

    private static final InetSocketAddress ANY_PORT =
            new InetSocketAddress(InetAddress.getLoopbackAddress(), 0);

    @TempDir private Path directory;

    private Path file() throws IOException {
        return Files.writeString(directory.resolve("lines"), "{\"id\":1}\n".repeat(3));
    }

    private static String[] importArguments(Path file, int port) {
        String url = "http://127.0.0.1:" + port;
        return new String[] {"import", "b", file.toString(), "--key-field", "id", "--url", url};
    }

    /** Starts a mock node without keys, which runs the callback before each response. */
    private static HttpServer mockNode(Runnable beforeResponse) throws IOException {
        HttpServer node = HttpServer.create(ANY_PORT, 0);
        node.createContext(
                "/",
                exchange -> {
                    beforeResponse.run();
                    exchange.getRequestBody().readAllBytes();
                    boolean isRead = exchange.getRequestMethod().equals("GET");
                    exchange.getResponseHeaders().set("Coterie-Cluster", "c");
                    exchange.sendResponseHeaders(isRead ? 404 : 204, -1);
                    exchange.close();
                });
        node.start();
        return node;
    }

    @Test
    void interruptedImportFailsWithMessage() throws Exception {
        Thread importing = Thread.currentThread();
        HttpServer node = mockNode(importing::interrupt);
        try {
            CliResult result = CliResult.run(importArguments(file(), node.getAddress().getPort()));
            assertThat(result.status()).isEqualTo(1);
            assertThat(result.err()).contains("interrupted: not all lines");
        } finally {
            node.stop(0);
        }
    }

    @Test
    void importTerminatedBySignalExitsWithSignalStatus() throws Exception {
        CountDownLatch requestReceived = new CountDownLatch(1);
        CountDownLatch testFinished = new CountDownLatch(1);
        HttpServer node =
                mockNode(() -> {
                    requestReceived.countDown();
                    try {
                        testFinished.await();
                    } catch (InterruptedException e) {
                        Thread.currentThread().interrupt();
                    }
                });
        try (NodeUnderTest process =
                NodeUnderTest.start(
                        directory, importArguments(file(), node.getAddress().getPort()))) {
            requestReceived.await();
            process.terminate();
            assertThat(process.exitStatus()).isEqualTo(128 + 15);
        } finally {
            testFinished.countDown();
            node.stop(0);
        }
    }

    @Test
    void truncatedResponseIsReportedAsUnreachable() throws Exception {
        for (String partialResponse : new String[] {"", "HT", "HTTP/1.1 2", "HTTP/1.1 20"}) {
            try (ServerSocket node = new ServerSocket(0, 50, InetAddress.getLoopbackAddress())) {
                Thread.ofVirtual().start(() -> respond(node, partialResponse));
                CliResult result = CliResult.run(importArguments(file(), node.getLocalPort()));
                assertThat(result.status()).as(partialResponse).isEqualTo(1);
                assertThat(result.err()).as(partialResponse).contains("unreachable: ", "(line 1)");
            }
        }
    }

    /** Sends the partial response to each request, and closes the connection. */
    private static void respond(ServerSocket node, String partialResponse) {
        while (true) {
            try (Socket client = node.accept()) {
                byte[] request = new byte[10_000];
                if (client.getInputStream().read(request) > 0) {
                    client.getOutputStream()
                            .write(partialResponse.getBytes(StandardCharsets.US_ASCII));
                }
            } catch (IOException closed) {
                return;
            }
        }
    }
}
