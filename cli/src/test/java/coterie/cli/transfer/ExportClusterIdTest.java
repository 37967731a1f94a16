package coterie.cli.transfer;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import com.sun.net.httpserver.HttpServer;
import coterie.cli.testkit.CliResult;
import java.io.IOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.IntFunction;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Tests how {@code export-all} checks that a member's address belongs to the same cluster. */
class ExportClusterIdTest {

    @TempDir private Path directory;

    private final List<HttpServer> nodes = new ArrayList<>();

    @AfterEach
    void stop() {
        nodes.forEach(node -> node.stop(0));
    }

    /**
     * Starts a mock node without buckets, and returns its address.
     *
     * @param clusterId maps the number of earlier requests to the cluster id to report
     * @param member the address of n2, or empty if this node is n2
     */
    private String startMockNode(IntFunction<String> clusterId, String member) throws IOException {
        HttpServer node =
                HttpServer.create(new InetSocketAddress(InetAddress.getLoopbackAddress(), 0), 0);
        AtomicInteger requestCount = new AtomicInteger();
        node.createContext(
                "/",
                exchange -> {
                    byte[] body =
                            ("{'id':'%s','cluster':'%s','members':[{'id':'n2','http':'%s',"
                                            + "'state':'up','reachable':true,'region':'home'}],"
                                            + "'ordinary':[],'strong':[],'configured':[]}")
                                    .formatted(
                                            member.isEmpty() ? "n2" : "n1",
                                            clusterId.apply(requestCount.getAndIncrement()),
                                            member)
                                    .replace('\'', '"')
                                    .getBytes(UTF_8);
                    exchange.getResponseHeaders().set("Coterie-Cluster", "c");
                    exchange.sendResponseHeaders(200, body.length);
                    exchange.getResponseBody().write(body);
                    exchange.close();
                });
        node.start();
        nodes.add(node);
        return "127.0.0.1:" + node.getAddress().getPort();
    }

    private CliResult exportAll(String address) {
        return CliResult.run("export-all", directory.toString(), "--url", "http://" + address);
    }

    private void assertExportUsesFinalClusterId(String address) throws IOException {
        assertThat(exportAll(address).err()).contains("exported all");
        assertThat(Objects.requireNonNull(ExportIndex.load(directory)).cluster())
                .isEqualTo("unique-id");
    }

    @Test
    void exportSucceedsWhenMemberLearnsClusterIdLate() throws IOException {
        String member =
                startMockNode(requestCount -> requestCount < 3 ? "bootstrap-id" : "unique-id", "");

        assertExportUsesFinalClusterId(startMockNode(_ -> "unique-id", member));
    }

    @Test
    void exportSucceedsWhenContactNodeLearnsClusterIdLate() throws IOException {
        String member = startMockNode(_ -> "unique-id", "");

        assertExportUsesFinalClusterId(
                startMockNode(
                        requestCount -> requestCount < 4 ? "bootstrap-id" : "unique-id", member));
    }

    @Test
    void addressOfAnotherClusterIsReportedAndNothingIsWritten() throws IOException {
        String foreignNode = startMockNode(_ -> "other", "");

        CliResult result = exportAll(startMockNode(_ -> "unique-id", foreignNode));

        assertThat(result.status()).isEqualTo(1);
        assertThat(result.err()).contains(foreignNode + " belongs to another cluster");
        assertThat(directory).isEmptyDirectory();
    }
}
