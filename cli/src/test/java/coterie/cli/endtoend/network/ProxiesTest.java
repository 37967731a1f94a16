package coterie.cli.endtoend.network;

import static java.nio.charset.StandardCharsets.ISO_8859_1;
import static org.assertj.core.api.Assertions.assertThat;

import coterie.cli.api.ApiClient;
import coterie.cli.endtoend.network.ReverseProxy.Setup;
import coterie.cli.testkit.Browser;
import coterie.cli.testkit.CliResult;
import coterie.cli.testkit.EmbeddedCluster;
import coterie.cli.testkit.NodeUnderTest;
import coterie.cli.testkit.PartitionableCluster;
import coterie.client.Codec;
import coterie.client.Coterie;
import coterie.config.SettingSources;
import coterie.ring.await.Await;
import java.io.IOException;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.net.Socket;
import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.HexFormat;
import java.util.List;
import java.util.Random;
import java.util.concurrent.FutureTask;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.EnumSource;
import org.junit.jupiter.params.provider.ValueSource;

/**
 * Tests a cluster behind nginx and HAProxy, both with typical settings and with those in {@code
 * docs/proxies.md}.
 */
@Tag("ci")
class ProxiesTest {

    private static final HttpClient HTTP = HttpClient.newHttpClient();

    @TempDir private static Path directory;

    private static EmbeddedCluster cluster;

    @BeforeAll
    static void start() throws Exception {
        cluster =
                new EmbeddedCluster(directory.resolve("data"), 3, new SettingSources())
                        .awaitClusterId();
        for (int node = 0; node < 3; node++) {
            ApiClient api = cluster.api(node);
            PartitionableCluster.await(
                    "strong keys are available",
                    () -> api.get("/v1/strong/b/none").status() == 404);
        }
    }

    @AfterAll
    static void stop() {
        cluster.close();
    }

    private static ReverseProxy proxy(Setup setup) throws IOException {
        return new ReverseProxy(
                setup, directory, List.of(cluster.url(0), cluster.url(1), cluster.url(2)));
    }

    private static HttpResponse<String> send(
            String method, String url, String body, String... headers)
            throws IOException, InterruptedException {
        HttpRequest.Builder request =
                HttpRequest.newBuilder(URI.create(url))
                        .method(method, HttpRequest.BodyPublishers.ofString(body))
                        .header("Content-Type", "text/plain");
        for (String header : headers) {
            String[] parts = header.split(": ", 2);
            request.setHeader(parts[0], parts[1]);
        }
        return HTTP.send(request.build(), HttpResponse.BodyHandlers.ofString());
    }

    private static int status(String method, String url, String body, String... headers)
            throws IOException, InterruptedException {
        return send(method, url, body, headers).statusCode();
    }

    @ParameterizedTest
    @EnumSource
    void valuesConditionsAndTransactionsPassThrough(Setup setup) throws Exception {
        try (ReverseProxy proxy = proxy(setup)) {
            String unusualPath = "/v1/kv/" + setup + "/a//b%2F../c+d%20e";
            assertThat(
                            status(
                                    "PUT",
                                    proxy.url() + unusualPath,
                                    "odd",
                                    "Forwarded: for=192.0.2.1",
                                    "Via: 1.1 edge"))
                    .isEqualTo(204);
            assertThat(send("GET", cluster.url(0) + unusualPath, "").body()).isEqualTo("odd");

            String key = proxy.url() + "/v1/strong/" + setup + "/k";
            assertThat(status("PUT", key, "x", "If-Match: *")).isEqualTo(412);
            assertThat(status("PUT", key, "x".repeat(4_000))).isEqualTo(204);
            HttpResponse<String> read = send("GET", key, "", "Accept-Encoding: gzip");
            String etag = read.headers().firstValue("ETag").orElseThrow();
            String version = read.headers().firstValue("Coterie-Version").orElseThrow();
            assertThat(etag)
                    .isEqualTo(
                            (setup == Setup.DOCUMENTED_HAPROXY ? "\"" : "W/\"") + version + "\"");
            Coterie client =
                    Coterie.builder(proxy.url())
                            .directRouting(false)
                            .build()
                            .withTimeout(Await.LIMIT)
                            .with("Accept-Encoding", "gzip");
            assertThat(client.strongBucket(setup.name(), Codec.BYTES).get("k").join().version())
                    .isEqualTo(version);
            assertThat(status("PUT", key, "y", "If-Match: " + etag)).isEqualTo(204);
            assertThat(status("PUT", key, "z", "If-Match: " + etag)).isEqualTo(412);
            assertThat(status("PUT", key, "z", "If-Match: *")).isEqualTo(204);
            for (int attempt = 0; attempt < 3; attempt++) {
                assertThat(status("DELETE", key, "", "If-Match: *", "Coterie-Request-Id: once"))
                        .isEqualTo(204);
            }
            assertThat(status("DELETE", key, "", "If-Match: *")).isEqualTo(412);

            String transaction = "{\"keys\":[{\"bucket\":\"b\",\"key\":\"t\",\"text\":\"x\"}]}";
            assertThat(status("PUT", proxy.url() + "/v1/transactions/" + setup, transaction))
                    .isEqualTo(200);
            CliResult.run(
                            "backup",
                            directory.resolve(setup + ".zip").toString(),
                            "--url",
                            proxy.url())
                    .assertSuccess();
        }
    }

    @ParameterizedTest
    @EnumSource(names = {"DOCUMENTED_NGINX", "DOCUMENTED_HAPROXY"})
    void documentedProxySettingsAllowLargestContextHeaderAndValue(Setup setup) throws Exception {
        try (ReverseProxy proxy = proxy(setup)) {
            String context = "Coterie-Context: " + "A".repeat(24_576);
            assertThat(send("GET", proxy.url() + "/v1/kv/b/k", "", context).body())
                    .contains("urn:coterie:problem");
            assertThat(send("PUT", proxy.url() + "/v1/kv/b/k", "x".repeat((1 << 20) + 1)).body())
                    .contains("value-too-large");
        }
    }

    /** Each resend could add an entry to the context. A typical nginx allows 4 KB of headers. */
    @Test
    void aKeyStaysReadableThroughNginxAfterAThousandResends() throws Exception {
        String path = "/v1/kv/resent/hot";
        Random ids = new Random(1);
        try (ReverseProxy documented = proxy(Setup.DOCUMENTED_NGINX);
                ReverseProxy typical = proxy(Setup.TYPICAL_NGINX)) {
            HttpResponse<String> written = send("PUT", documented.url() + path, "0");
            for (int i = 1; i <= 1_000; i++) {
                written =
                        send(
                                "PUT",
                                documented.url() + path,
                                Integer.toString(i),
                                "Coterie-Context: "
                                        + written.headers()
                                                .firstValue("Coterie-Context")
                                                .orElseThrow(),
                                "Coterie-Attempt: "
                                        + HexFormat.of().toHexDigits(ids.nextLong())
                                        + ".2");
                assertThat(written.statusCode()).as(written.body()).isEqualTo(204);
            }
            assertThat(send("GET", documented.url() + path, "").body()).isEqualTo("1000");
            assertThat(send("GET", typical.url() + path, "").body()).isEqualTo("1000");
        }
    }

    @ParameterizedTest
    @CsvSource({"TYPICAL_NGINX, 412", "DOCUMENTED_NGINX, 502", "DOCUMENTED_HAPROXY, 502"})
    void aStoredWriteWhoseResponseIsLostNeverGets412WithTheDocumentedSettings(
            Setup setup, int status) throws Exception {
        String key = "/v1/strong/resent/" + setup;

        assertThat(statusAfterLostResponse(setup, "PUT", key, "If-None-Match: *"))
                .isEqualTo(status);

        assertThat(send("GET", cluster.url(1) + key, "").body()).isEqualTo("$");
    }

    /** A second copy would be a sibling, which no client knows of and a delete could miss. */
    @ParameterizedTest
    @CsvSource({"TYPICAL_NGINX, 204, 2", "DOCUMENTED_NGINX, 502, 1", "DOCUMENTED_HAPROXY, 502, 1"})
    void aWriteThatReachedANodeIsNotRepeatedWithTheDocumentedSettings(
            Setup setup, int status, int copies) throws Exception {
        String key = "/repeated/" + setup;

        assertThat(statusAfterLostResponse(setup, "PUT", "/v1/kv" + key, "Coterie-W: all"))
                .isEqualTo(status);

        assertThat(cluster.api(1).getJson("/v1/siblings" + key).required("siblings"))
                .hasSize(copies);
    }

    @ParameterizedTest
    @CsvSource({
        "DOCUMENTED_NGINX, DELETE, 502",
        "DOCUMENTED_HAPROXY, DELETE, 502",
        "DOCUMENTED_NGINX, GET, 404"
    })
    void onlyAReadIsRepeatedAfterALostResponse(Setup setup, String method, int status)
            throws Exception {
        assertThat(statusAfterLostResponse(setup, method, "/v1/kv/repeated/none"))
                .isEqualTo(status);
    }

    @ParameterizedTest
    @CsvSource({
        "DOCUMENTED_NGINX, 9, PUT, 204",
        "DOCUMENTED_NGINX, 9, GET, 404",
        "DOCUMENTED_HAPROXY, 2, PUT, 204"
    })
    void aRequestPassesNodesThatAreDown(Setup setup, int down, String method, int status)
            throws Exception {
        List<String> nodes = new ArrayList<>(unusedAddresses(down));
        nodes.add(cluster.url(0));
        String key = "/v1/kv/failover/" + setup + method;
        try (ReverseProxy proxy = new ReverseProxy(setup, directory, nodes)) {

            assertThat(status(method, proxy.url() + key, "value")).isEqualTo(status);

            assertThat(send("GET", cluster.url(0) + key, "").body().equals("value"))
                    .isEqualTo(method.equals("PUT"));
        }
    }

    @ParameterizedTest
    @ValueSource(ints = {3, 12})
    void nginxGivesUpWhenAllNodesAreDown(int nodes) throws Exception {
        try (ReverseProxy proxy =
                new ReverseProxy(Setup.DOCUMENTED_NGINX, directory, unusedAddresses(nodes))) {
            assertThat(status("PUT", proxy.url() + "/v1/kv/b/k", "value")).isEqualTo(502);
            assertThat(status("GET", proxy.url() + "/v1/kv/b/k", "")).isEqualTo(502);
        }
    }

    private static List<String> unusedAddresses(int count) {
        return NodeUnderTest.freePorts(count).stream().map(port -> "127.0.0.1:" + port).toList();
    }

    /** Sends a request through a proxy whose first node executes it, but does not respond. */
    private static int statusAfterLostResponse(
            Setup setup, String method, String path, String... headers) throws Exception {
        try (ServerSocket lossyRelay = new ServerSocket(0, 8, InetAddress.getLoopbackAddress())) {
            FutureTask<Boolean> lost = new FutureTask<>(() -> dropResponse(lossyRelay));
            Thread.startVirtualThread(lost);
            List<String> urls =
                    List.of(
                            "127.0.0.1:" + lossyRelay.getLocalPort(),
                            cluster.url(1),
                            cluster.url(2));
            try (ReverseProxy proxy = new ReverseProxy(setup, directory, urls)) {
                int status =
                        status(
                                method,
                                proxy.url() + path,
                                method.equals("PUT") ? "$" : "",
                                headers);
                assertThat(lost.get()).isTrue();
                return status;
            }
        }
    }

    /**
     * Relays health checks, and closes the connection once a node has responded to anything else.
     */
    private static boolean dropResponse(ServerSocket lossyRelay) throws IOException {
        while (true) {
            try (Socket proxy = lossyRelay.accept();
                    Socket node =
                            new Socket(
                                    InetAddress.getLoopbackAddress(),
                                    URI.create(cluster.url(0)).getPort())) {
                StringBuilder request = new StringBuilder();
                while (!request.toString()
                        .matches("(?s)(GET|DELETE) .*\r\n\r\n|PUT .*\r\n\r\n\\$")) {
                    int next = proxy.getInputStream().read();
                    assertThat(next).isNotNegative();
                    request.append((char) next);
                }
                node.getOutputStream().write(request.toString().getBytes(ISO_8859_1));
                if (request.indexOf(" /health/") < 0) {
                    return node.getInputStream().read() >= 0;
                }
                proxy.getOutputStream().write(node.getInputStream().readAllBytes());
            }
        }
    }

    /**
     * Browsers send no {@code Sec-Fetch-*} headers to a host such as {@code kv.test} over plain
     * HTTP.
     */
    @Test
    void consoleWorksOverPlainHttpAndOtherOriginsCannotLoadValuesAsScripts() throws Exception {
        send("PUT", cluster.url(0) + "/v1/strong/accounts/ada", "1".repeat(100));
        send(
                "PUT",
                cluster.url(0) + "/v1/kv/scripts/s",
                "document.title = 'ran'",
                "Content-Type: text/javascript");
        try (ReverseProxy proxy = proxy(Setup.TYPICAL_NGINX);
                Browser browser = new Browser()) {
            String url = proxy.url().replace("127.0.0.1", "kv.test");
            browser.open(url + "/#keys");
            browser.press("accounts (strong)");
            browser.press("ada");
            browser.type("New value", "90");
            browser.press("Write");
            browser.awaitText("Written");
            assertThat(send("GET", cluster.url(0) + "/v1/strong/accounts/ada", "").body())
                    .isEqualTo("90");

            String load =
                    """
                    const script = Object.assign(document.createElement("script"), { src: arguments[0] });
                    document.body.append(script);
                    return new Promise((end) => (script.onload = script.onerror = (event) => end(event.type)));
                    """;
            browser.open(url + "/health/live");
            assertThat(browser.runScript(load, url + "/v1/kv/scripts/s")).isEqualTo("load");
            browser.open(url.replace("kv.test", "other.test") + "/health/live");
            assertThat(browser.runScript(load, url + "/v1/kv/scripts/s")).isEqualTo("error");
        }
    }
}
