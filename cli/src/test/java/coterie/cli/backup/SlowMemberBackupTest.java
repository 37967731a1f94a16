package coterie.cli.backup;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import com.sun.net.httpserver.HttpExchange;
import com.sun.net.httpserver.HttpServer;
import coterie.cli.api.ApiClient;
import coterie.cli.testkit.CliResult;
import coterie.cli.testkit.EmbeddedCluster;
import coterie.config.SettingSources;
import java.io.IOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Set;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Backs up real nodes through proxies, which reject a pause as a node with a slow disk does. */
class SlowMemberBackupTest {

    private static final int NODES = 3;
    private static final String SLOW_DISK =
            "{\"type\":\"urn:coterie:problem:conflict\",\"detail\":\"its disk is busy\"}";

    @TempDir private Path directory;
    @AutoClose private EmbeddedCluster cluster;

    private final List<HttpServer> proxies = new ArrayList<>();
    private volatile Set<Integer> slowNodes = Set.of();

    @AfterEach
    void stopProxies() {
        proxies.forEach(proxy -> proxy.stop(0));
    }

    private void startProxy(int node) throws IOException {
        ApiClient api = cluster.api(node);
        HttpServer proxy =
                HttpServer.create(new InetSocketAddress(InetAddress.getLoopbackAddress(), 0), 0);
        proxy.createContext("/", exchange -> forward(node, api, exchange));
        proxy.start();
        proxies.add(proxy);
    }

    private String proxyAddress(int node) {
        return "127.0.0.1:" + proxies.get(node).getAddress().getPort();
    }

    private void forward(int node, ApiClient api, HttpExchange exchange) throws IOException {
        String target = exchange.getRequestURI().toString();
        int status = 409;
        byte[] body = SLOW_DISK.getBytes(UTF_8);
        if (!target.endsWith("/pause") || !slowNodes.contains(node)) {
            ApiClient.ApiResponse response =
                    api.request(exchange.getRequestMethod(), target, Map.of(), null);
            status = response.status();
            body = response.body();
        }
        if (target.equals("/v1/cluster")) {
            String text = new String(body, UTF_8);
            for (int i = 0; i < NODES; i++) {
                text =
                        text.replace(
                                cluster.url(i).replace("http://", "") + '"', proxyAddress(i) + '"');
            }
            body = text.getBytes(UTF_8);
        }
        exchange.getResponseHeaders().set("Coterie-Cluster", "c");
        exchange.sendResponseHeaders(status, body.length == 0 ? -1 : body.length);
        exchange.getResponseBody().write(body);
        exchange.close();
    }

    private CliResult backUp(String name, Integer... slow) {
        slowNodes = Set.of(slow);
        return CliResult.run(
                "backup-all",
                directory.resolve(name).toString(),
                "--allow-missing",
                "--retry-delay=100ms",
                "--url=http://" + proxyAddress(0));
    }

    @Test
    void aSlowMemberCountsAsOneThatIsDown() throws Exception {
        cluster =
                new EmbeddedCluster(directory.resolve("source"), NODES, new SettingSources())
                        .awaitClusterId();
        cluster.awaitSafe();
        cluster.run(0, "put", "orders", "ann", "tea").assertSuccess();
        cluster.run(0, "put", "--strong", "orders", "bob", "milk").assertSuccess();
        for (int node = 0; node < NODES; node++) {
            startProxy(node);
        }
        cluster.awaitSafe();

        CliResult one = backUp("one", 2);
        assertThat(one.assertSuccess()).contains("2 keys");
        assertThat(one.err()).containsPattern("left out: n3 did not pause .*its disk is busy");
        assertThat(CliResult.run("backup-all", directory.resolve("one").toString(), "--list").out())
                .containsPattern(" complete .* n3 ");
        assertThat(cluster.api(2).get("/metrics").body())
                .asString(UTF_8)
                .contains("\ncoterie_backup_last_timestamp_seconds 0");
        assertRestores(directory.resolve("one"));

        assertIncomplete(backUp("two", 1, 2));

        CliResult all = backUp("all", 0, 1, 2);
        assertThat(all.status()).isEqualTo(1);
        assertThat(all.err()).contains("backup-failed: 4 attempts").doesNotContain("left out");
        assertThat(directory.resolve("all/backup.json")).doesNotExist();

        proxies.get(1).stop(0);
        cluster.kill(1);
        assertIncomplete(backUp("slow-and-down", 2));
    }

    private static void assertIncomplete(CliResult backup) {
        assertThat(backup.status()).isEqualTo(1);
        assertThat(backup.err())
                .contains(
                        "incomplete: the backup is stored", "n2 has no backup", "n3 has no backup");
    }

    private void assertRestores(Path backup) throws Exception {
        try (EmbeddedCluster target =
                new EmbeddedCluster(directory.resolve("target"), 1, new SettingSources())
                        .awaitClusterId()) {
            target.run(0, "restore-all", backup, "--work", directory.resolve("work"))
                    .assertSuccess();
            assertThat(target.run(0, "get", "orders", "ann").assertSuccess()).isEqualTo("tea");
            assertThat(target.run(0, "get", "--strong", "orders", "bob").assertSuccess())
                    .isEqualTo("milk");
        }
    }
}
