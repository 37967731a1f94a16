package coterie.client;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import com.sun.net.httpserver.HttpExchange;
import com.sun.net.httpserver.HttpsConfigurator;
import com.sun.net.httpserver.HttpsServer;
import coterie.cluster.transport.TestCertificateAuthority;
import coterie.ring.await.Await;
import java.io.IOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import javax.net.ssl.SSLContext;
import javax.net.ssl.TrustManager;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** The client connects to discovered addresses by itself, so it must apply the rules of TLS too. */
@Tag("ci")
class MemberTlsTest {
    private final ExecutorService handlers = Executors.newCachedThreadPool();
    private final List<HttpsServer> servers = new CopyOnWriteArrayList<>();
    private final Map<String, String> documents = new ConcurrentHashMap<>();
    private final Set<String> reached = ConcurrentHashMap.newKeySet();

    @AfterEach
    void stopServers() {
        servers.forEach(server -> server.stop(0));
        handlers.shutdownNow();
    }

    /** Returns the port. The certificate is valid only for 127.0.0.1. */
    private int start(String name, TestCertificateAuthority authority) throws Exception {
        SSLContext tls = SSLContext.getInstance("TLS");
        tls.init(
                authority.issueCertificate(name).toKeyManagerFactory().getKeyManagers(),
                null,
                null);
        HttpsServer server =
                HttpsServer.create(new InetSocketAddress(InetAddress.getLoopbackAddress(), 0), 0);
        server.setHttpsConfigurator(new HttpsConfigurator(tls));
        server.setExecutor(handlers);
        server.createContext("/", exchange -> respond(name, exchange));
        server.start();
        servers.add(server);
        return server.getAddress().getPort();
    }

    private void respond(String name, HttpExchange exchange) throws IOException {
        try (exchange) {
            reached.add(name);
            exchange.getRequestBody().readAllBytes();
            exchange.getResponseHeaders().set("Coterie-Cluster", "c");
            exchange.getResponseHeaders().set("Coterie-Region", "home");
            // A length of 0 selects chunks.
            exchange.sendResponseHeaders(200, 0);
            String path = exchange.getRequestURI().getPath();
            exchange.getResponseBody().write(documents.getOrDefault(path, name).getBytes(UTF_8));
        }
    }

    @Test
    void aMemberNeedsATrustedCertificateForItsAddress() throws Exception {
        TestCertificateAuthority ours = TestCertificateAuthority.named("ours");
        int given = start("given", ours);
        documents.put(
                "/v1/cluster",
                """
                {"cluster":"c","members":[{"id":"n1","region":"home","http":"127.0.0.1:%s"},
                                          {"id":"n2","region":"home","http":"localhost:%s"},
                                          {"id":"n3","region":"home","http":"127.0.0.1:%s"}]}
                """
                        .formatted(
                                start("untrusted", TestCertificateAuthority.named("theirs")),
                                start("misnamed", ours),
                                start("member", ours)));
        documents.put(
                "/v1/cluster/ring",
                "{\"partitions\":[{\"preferenceList\":[\"n1\",\"n2\",\"n3\"]}]}");
        SSLContext tls = SSLContext.getInstance("TLS");
        tls.init(null, new TrustManager[] {ours.root().toTrustManager()}, null);

        try (Coterie client =
                Coterie.builder("https://127.0.0.1:" + given)
                        .tls(tls)
                        .directRouting(true)
                        .timeout(Await.LIMIT)
                        .build()) {
            BlockingBucket<String> bucket = client.blocking().bucket("b", Codec.TEXT);
            for (int i = 0; i < 10; i++) {
                Await.until(
                        "the member responds",
                        () -> bucket.get("k").value().orElseThrow().equals("member"));
            }
        }

        assertThat(reached).containsOnly("given", "member");
    }
}
