package coterie.cli.endtoend.network;

import static coterie.cli.testkit.PartitionableCluster.await;
import static io.netty.handler.codec.http2.Http2Flags.END_HEADERS;
import static io.netty.handler.codec.http2.Http2Flags.END_STREAM;
import static java.nio.charset.StandardCharsets.ISO_8859_1;
import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import coterie.cli.api.ApiClient;
import coterie.cli.monitor.MetricsScrape;
import coterie.cli.testkit.CliResult;
import coterie.cli.testkit.EmbeddedCluster;
import coterie.client.Codec;
import coterie.client.Coterie;
import coterie.client.Request;
import coterie.cluster.transport.PeerAuthenticator;
import coterie.cluster.transport.TestCertificateAuthority;
import coterie.config.Setting;
import coterie.config.SettingSources;
import coterie.config.Settings;
import coterie.ring.NodeId;
import coterie.ring.await.Await;
import coterie.ring.ports.TestPorts;
import coterie.security.CertificateReloader;
import coterie.security.Certificates;
import io.netty.handler.codec.http2.Http2FrameTypes;
import io.netty.pkitesting.X509Bundle;
import java.io.DataInputStream;
import java.io.IOException;
import java.io.OutputStream;
import java.net.InetAddress;
import java.net.Socket;
import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse;
import java.nio.ByteBuffer;
import java.nio.file.Files;
import java.nio.file.Path;
import java.security.cert.Certificate;
import java.util.List;
import java.util.Objects;
import java.util.function.Consumer;
import java.util.function.DoublePredicate;
import java.util.function.Function;
import java.util.stream.IntStream;
import javax.net.ssl.SSLContext;
import javax.net.ssl.SSLParameters;
import javax.net.ssl.SSLSocket;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Tests a cluster with TLS on both the client port and the peer port. */
@Tag("ci")
class TlsTest {

    private static final String BUFFERED_BYTES_METRIC = "coterie_http_held_bytes";

    @TempDir private Path directory;
    private final TestCertificateAuthority nodeCa = TestCertificateAuthority.named("nodes");
    private final TestCertificateAuthority clientCa = TestCertificateAuthority.named("clients");

    TlsTest() throws Exception {}

    private String file(String name) {
        return directory.resolve(name).toString();
    }

    private void writeCertificateAndKey(String name, X509Bundle bundle) throws IOException {
        Files.writeString(directory.resolve(name + ".pem"), bundle.getCertificatePathPEM());
        Files.writeString(directory.resolve(name + ".key"), bundle.getPrivateKeyPEM());
    }

    private SettingSources settings() throws Exception {
        writeCertificateAndKey("ca", nodeCa.root());
        writeCertificateAndKey("clients", clientCa.root());
        writeCertificateAndKey("node", nodeCa.issueCertificate("n1", "n2", "n3"));
        return new SettingSources()
                .flag(Setting.TLS_CERT, file("node.pem"))
                .flag(Setting.TLS_KEY, file("node.key"))
                .flag(Setting.TLS_CA, file("ca.pem"))
                .flag(Setting.TLS_CLIENT_CA, file("clients.pem"));
    }

    private SSLContext clientContext() throws Exception {
        SSLContext context = SSLContext.getInstance("TLS");
        context.init(null, nodeCa.root().toTrustManagerFactory().getTrustManagers(), null);
        return context;
    }

    private Certificate serverCertificate(String url, String protocol) {
        try (SSLSocket socket =
                (SSLSocket)
                        clientContext()
                                .getSocketFactory()
                                .createSocket("127.0.0.1", URI.create(url).getPort())) {
            socket.setEnabledProtocols(new String[] {protocol});
            socket.startHandshake();
            return socket.getSession().getPeerCertificates()[0];
        } catch (Exception e) {
            throw new IllegalStateException(e);
        }
    }

    @Test
    void tokenAndCertificateRolesApplyOnAllNodesAfterRenewalAndRestart() throws Exception {
        try (EmbeddedCluster cluster = new EmbeddedCluster(directory, 3, settings())) {
            String ca = "--ca=" + file("ca.pem");
            assertThat(cluster.run(0, "status").err())
                    .contains("unreachable", "not issued by a trusted CA", "--ca");
            String token =
                    cluster.run(0, "token", "create", "root", "--role=admin", ca).assertSuccess();
            String root = "--token-file=" + Files.writeString(directory.resolve("token"), token);
            cluster.run(
                            0,
                            "token",
                            "create",
                            "shop",
                            "--certificate",
                            "--role=write:carts",
                            ca,
                            root)
                    .assertSuccess();
            renewNodeCertificate(cluster);
            cluster.kill(2);
            cluster.start(2);
            Function<String, CliResult> put =
                    bucket ->
                            cluster.run(
                                    1,
                                    "put",
                                    bucket,
                                    "k",
                                    "v",
                                    ca,
                                    "--cert",
                                    file("client.pem"),
                                    "--cert-key",
                                    file("client.key"));

            writeCertificateAndKey("client", clientCa.issueCertificate("root"));
            assertThat(put.apply("carts").err())
                    .as("a certificate whose CN is the name of an access token")
                    .contains("'root' has no role");
            writeCertificateAndKey(
                    "client", TestCertificateAuthority.named("clients").issueCertificate("shop"));
            assertThat(put.apply("carts").status()).as("an untrusted CA").isEqualTo(1);
            writeCertificateAndKey("client", clientCa.issueCertificate("shop"));
            put.apply("carts").assertSuccess();
            assertThat(put.apply("bank").err()).startsWith("forbidden");
            assertThat(cluster.run(2, "status", ca).err()).startsWith("unauthorized");
            assertThat(cluster.run(2, "token", "list", ca, root).assertSuccess())
                    .contains("shop  certificate  write:carts");
            Coterie client =
                    Coterie.builder(cluster.url(2))
                            .timeout(Await.LIMIT)
                            .trust(directory.resolve("ca.pem"))
                            .token(token)
                            .build();
            assertThat(client.bucket("carts", Codec.TEXT, String::concat).get("k").join().value())
                    .contains("v");
            assertThatThrownBy(() -> serverCertificate(cluster.url(1), "TLSv1.2"))
                    .hasMessageContaining("protocol_version");
            assertSpeaksHttp2(cluster.url(1), token.strip());
            assertDiscoversMembers(cluster, ca, root);

            cluster.run(2, "token", "revoke", "shop", ca, root).assertSuccess();
            await(
                    "n2 has applied the revocation",
                    () -> put.apply("carts").err().startsWith("unauthorized"));
        }
    }

    private void assertDiscoversMembers(EmbeddedCluster cluster, String ca, String root)
            throws Exception {
        String token =
                cluster.run(0, "token", "create", "app", "--role=read:carts", ca, root)
                        .assertSuccess();
        try (Coterie client =
                Coterie.builder(cluster.url(0))
                        .timeout(Await.LIMIT)
                        .trust(directory.resolve("ca.pem"))
                        .token(token)
                        .build()) {
            await(
                    "a discovered member serves a read",
                    () ->
                            IntStream.range(0, 20)
                                    .mapToObj(i ->
                                            client.send(Request.of("GET", "/v1/kv/carts/" + i))
                                                    .join())
                                    .anyMatch(response ->
                                            "n2".equals(response.header("Coterie-Coordinator"))));
        }
    }

    private void renewNodeCertificate(EmbeddedCluster cluster) throws Exception {
        X509Bundle renewed = nodeCa.issueCertificate("n3", "n2", "n1");
        writeCertificateAndKey("node", renewed);
        await(
                "the new certificate is served",
                () ->
                        serverCertificate(cluster.url(1), "TLSv1.3")
                                .equals(renewed.getCertificate()));
    }

    private void assertSpeaksHttp2(String url, String token) throws Exception {
        try (HttpClient http = HttpClient.newBuilder().sslContext(clientContext()).build()) {
            HttpRequest.Builder request =
                    HttpRequest.newBuilder(URI.create(url + "/v1/kv/b/large"))
                            .timeout(Await.LIMIT)
                            .header("Authorization", "Bearer " + token);
            for (int bytes : List.of(1 << 20, 2 << 20)) {
                assertThat(
                                http.send(
                                                request.PUT(
                                                                HttpRequest.BodyPublishers
                                                                        .ofByteArray(
                                                                                new byte[bytes]))
                                                        .build(),
                                                HttpResponse.BodyHandlers.discarding())
                                        .statusCode())
                        .isEqualTo(bytes > 1 << 20 ? 413 : 204);
            }
            HttpResponse<byte[]> read =
                    http.send(request.GET().build(), HttpResponse.BodyHandlers.ofByteArray());
            assertThat(read.version()).isEqualTo(HttpClient.Version.HTTP_2);
            assertThat(read.body()).hasSize(1 << 20);
        }
    }

    private void awaitMetric(EmbeddedCluster cluster, String name, DoublePredicate condition)
            throws Exception {
        ApiClient client =
                new ApiClient(
                        ApiClient.builder(cluster.url(0))
                                .trust(directory.resolve("ca.pem"))
                                .build());
        await(
                name + " has the expected value",
                () ->
                        condition.test(
                                MetricsScrape.of(new String(client.get("/metrics").body(), UTF_8))
                                        .sum(name, "")));
    }

    @Test
    void incompleteHandshakeCountsAsBufferedHeaderBytes() throws Exception {
        try (EmbeddedCluster cluster = new EmbeddedCluster(directory, 1, settings());
                Socket slow =
                        new Socket(
                                InetAddress.getLoopbackAddress(),
                                URI.create(cluster.url(0)).getPort())) {
            slow.getOutputStream().write(HostileClients.incompleteTlsRecord());

            awaitMetric(cluster, BUFFERED_BYTES_METRIC, value -> value > 16_000);
            slow.shutdownOutput();
            awaitMetric(cluster, BUFFERED_BYTES_METRIC, value -> value == 0);
        }
    }

    @Test
    void incompleteHttp2HeadersTimeOutAndCompleteOnesReleaseTheirBytes() throws Exception {
        try (EmbeddedCluster cluster =
                        new EmbeddedCluster(
                                directory, 1, settings().flag(Setting.SLOW_TIMEOUT, "2s"));
                HttpClient http = HttpClient.newBuilder().sslContext(clientContext()).build();
                Socket slow =
                        new Socket(
                                InetAddress.getLoopbackAddress(),
                                URI.create(cluster.url(0)).getPort())) {
            // The headers need two frames, and the body needs many.
            HttpRequest large =
                    HttpRequest.newBuilder(URI.create(cluster.url(0) + "/v1/kv/b/k"))
                            .header("Padding", "~".repeat(20_000))
                            .PUT(HttpRequest.BodyPublishers.ofByteArray(new byte[300_000]))
                            .build();
            assertThat(http.send(large, HttpResponse.BodyHandlers.discarding()).statusCode())
                    .isEqualTo(204);

            HostileClients.sendsOverTls(
                            clientContext(), "h2", HostileClients.incompleteHttp2Headers())
                    .onConnect(slow);

            awaitMetric(cluster, "coterie_http_cut_off_total", value -> value == 1);
            awaitMetric(cluster, BUFFERED_BYTES_METRIC, value -> value == 0);
        }
    }

    /** A proxy cancels a watch whenever one of its users leaves. */
    @Test
    void anHttp2ConnectionSurvivesManyCancelledRequests() throws Exception {
        try (EmbeddedCluster cluster = new EmbeddedCluster(directory, 1, settings());
                SSLSocket socket =
                        (SSLSocket)
                                clientContext()
                                        .getSocketFactory()
                                        .createSocket(
                                                "127.0.0.1",
                                                URI.create(cluster.url(0)).getPort())) {
            SSLParameters parameters = socket.getSSLParameters();
            parameters.setApplicationProtocols(new String[] {"h2"});
            socket.setSSLParameters(parameters);
            OutputStream out = socket.getOutputStream();
            out.write("PRI * HTTP/2.0\r\n\r\nSM\r\n\r\n".getBytes(UTF_8));
            out.write(frame(Http2FrameTypes.SETTINGS, 0, 0, ""));
            // In HPACK: POST, https, the authority and the path.
            String headers = "\u0083\u0087\1\011127.0.0.1\4\011/v1/batch";
            String type = "\137\020application/json";
            int stream = 1;
            for (; stream < 2 * 500; stream += 2) {
                out.write(frame(Http2FrameTypes.HEADERS, END_HEADERS, stream, headers + type));
                out.write(frame(Http2FrameTypes.RST_STREAM, 0, stream, "\0\0\0\010"));
            }
            out.write(frame(Http2FrameTypes.HEADERS, END_HEADERS | END_STREAM, stream, headers));

            DataInputStream in = new DataInputStream(socket.getInputStream());
            for (int responded = 0; responded != stream; ) {
                int lengthAndType = in.readInt();
                assertThat((byte) lengthAndType).isNotEqualTo(Http2FrameTypes.GO_AWAY);
                in.skipNBytes(1);
                responded = in.readInt();
                in.skipNBytes(lengthAndType >>> 8);
            }
        }
    }

    @Test
    void http2StreamsCountUntilTheirConnectionCloses() throws Exception {
        // An address then has 164 KiB, of which the connection takes 40, and each stream 4.
        SettingSources settings =
                settings()
                        .flag(Setting.LIMITS_BYTES, "16MiB")
                        .flag(Setting.LIMITS_CLIENT_PERCENT, "1");
        try (EmbeddedCluster cluster = new EmbeddedCluster(directory, 1, settings)) {
            try (SSLSocket socket =
                    (SSLSocket)
                            clientContext()
                                    .getSocketFactory()
                                    .createSocket(
                                            "127.0.0.1",
                                            URI.create(cluster.url(0)).getPort(),
                                            TestPorts.loopback(2),
                                            0)) {
                SSLParameters parameters = socket.getSSLParameters();
                parameters.setApplicationProtocols(new String[] {"h2"});
                socket.setSSLParameters(parameters);
                socket.setSoTimeout(Await.LIMIT_MILLIS);
                OutputStream out = socket.getOutputStream();
                out.write("PRI * HTTP/2.0\r\n\r\nSM\r\n\r\n".getBytes(UTF_8));
                out.write(frame(Http2FrameTypes.SETTINGS, 0, 0, ""));
                // In HPACK: POST or GET, https, the authority and the path. No body ever arrives.
                String post = "\u0083\u0087\1\011127.0.0.1\4\012/v1/kv/b/k\137\020application/json";
                String get = "\u0082\u0087\1\011127.0.0.1\4\012/v1/kv/b/k";
                int stream = 1;
                for (; stream < 2 * 26; stream += 2) {
                    out.write(frame(Http2FrameTypes.HEADERS, END_HEADERS, stream, post));
                }
                out.write(frame(Http2FrameTypes.HEADERS, END_HEADERS | END_STREAM, stream, get));
                DataInputStream in = new DataInputStream(socket.getInputStream());
                assertThat(readBody(in, stream)).contains("its limit of connection bytes");

                out.write(frame(Http2FrameTypes.RST_STREAM, 0, 1, "\0\0\0\010"));
                stream += 2;
                out.write(frame(Http2FrameTypes.HEADERS, END_HEADERS | END_STREAM, stream, get));
                assertThat(readBody(in, stream)).contains("not-found");
            }
            // Only the connection that reads the metric remains.
            awaitMetric(cluster, "coterie_http_connection_bytes", bytes -> bytes < 50_000);
        }
    }

    private static String readBody(DataInputStream in, int stream) throws IOException {
        while (true) {
            int lengthAndType = in.readInt();
            in.skipNBytes(1);
            boolean isBody = in.readInt() == stream && (byte) lengthAndType == Http2FrameTypes.DATA;
            byte[] payload = in.readNBytes(lengthAndType >>> 8);
            if (isBody) {
                return new String(payload, UTF_8);
            }
        }
    }

    private static byte[] frame(byte type, int flags, int stream, String payload) {
        return ByteBuffer.allocate(9 + payload.length())
                .putInt((payload.length() << 8) | type)
                .put((byte) flags)
                .putInt(stream)
                .put(payload.getBytes(ISO_8859_1))
                .array();
    }

    @Test
    void tls12CanBeEnabledButPlainTextIsRejected() throws Exception {
        try (EmbeddedCluster cluster =
                new EmbeddedCluster(
                        directory, 1, settings().flag(Setting.TLS_MIN_VERSION, "1.2"))) {
            assertThat(
                            CliResult.run(
                                            "status",
                                            "--url",
                                            cluster.url(0).replace("https", "http"))
                                    .err())
                    .startsWith("unreachable");
            assertThat(serverCertificate(cluster.url(0), "TLSv1.2"))
                    .isEqualTo(serverCertificate(cluster.url(0), "TLSv1.3"));
        }
    }

    @Test
    void mismatchedCertificateFilesFailAtStartupAndAreIgnoredOnReload() throws Exception {
        Certificates.Source source =
                Objects.requireNonNull(Settings.from(settings()).security().tls());
        NodeId n1 = new NodeId("n1");
        CertificateReloader reloader = new CertificateReloader(source, n1);
        PeerAuthenticator.Tls before = reloader.forPeers();
        Consumer<String> assertRejected =
                reason -> {
                    assertThat(reloader.reload()).isFalse();
                    assertThatThrownBy(() -> Certificates.read(source, n1))
                            .hasMessageContaining(reason);
                };

        Files.writeString(source.key(), nodeCa.issueCertificate("n1").getPrivateKeyPEM());
        assertRejected.accept("not the key");
        writeCertificateAndKey("node", nodeCa.issueCertificate("n9"));
        assertRejected.accept("must have n1");
        writeCertificateAndKey("node", clientCa.issueCertificate("n1"));
        assertRejected.accept("signed by");
        writeCertificateAndKey("node", nodeCa.issueCertificate("n1"));
        writeCertificateAndKey("clients", nodeCa.root());
        assertRejected.accept("could join");
        assertThat(reloader.forPeers()).isSameAs(before);

        writeCertificateAndKey("clients", clientCa.root());
        assertThat(reloader.reload()).isTrue();
        assertThat(reloader.forPeers()).isNotSameAs(before);
    }
}
