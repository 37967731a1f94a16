package coterie.cli.endtoend.cluster;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import coterie.cli.api.ApiClient;
import coterie.cli.monitor.MetricsScrape;
import coterie.cli.testkit.LeakCheck;
import coterie.cli.testkit.NodeUnderTest;
import coterie.cluster.transport.TestCertificateAuthority;
import coterie.config.Setting;
import coterie.ring.await.Await;
import coterie.server.EmbeddedNode;
import io.netty.pkitesting.X509Bundle;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.EnumMap;
import java.util.List;
import java.util.Map;
import java.util.UUID;
import javax.net.ssl.SSLContext;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/**
 * After a warm-up, ten times more work of all kinds leaves the process of n1 as it was. Its peers
 * run in the test's JVM, because a process that keeps restarting would take most of the CPU time.
 */
class LeakTest {

    @TempDir private Path directory;

    private final List<String> addresses =
            NodeUnderTest.freePorts(6).stream().map(port -> "127.0.0.1:" + port).toList();
    private final String token = UUID.randomUUID().toString();
    private SSLContext tls;

    @BeforeEach
    void writeSecrets() throws Exception {
        TestCertificateAuthority ca = TestCertificateAuthority.named("nodes");
        X509Bundle certificate = ca.issueCertificate("n1", "n2", "n3");
        Files.writeString(directory.resolve("ca.pem"), ca.root().getCertificatePathPEM());
        Files.writeString(directory.resolve("node.pem"), certificate.getCertificatePathPEM());
        Files.writeString(directory.resolve("node.key"), certificate.getPrivateKeyPEM());
        Files.writeString(directory.resolve("token"), token);
        tls = SSLContext.getInstance("TLS");
        tls.init(null, ca.root().toTrustManagerFactory().getTrustManagers(), null);
    }

    @Test
    @Tag("ci")
    void workOfAllKindsLeavesNothingBehind() throws Exception {
        assertFlat(1, false);
    }

    @Test
    @Tag("long")
    @Tag("soak")
    void muchMoreWorkLeavesNothingBehindOnTheDiskEither() throws Exception {
        assertFlat(Integer.getInteger("leak.units", 10), true);
    }

    /**
     * @param units the work of the warm-up, and of half a round
     */
    private void assertFlat(int units, boolean checksDisk) throws Exception {
        try (NodeUnderTest n1 = startProcess();
                EmbeddedNode n2 = new EmbeddedNode(settings(1));
                EmbeddedNode n3 = new EmbeddedNode(settings(2))) {
            assertThat(n1.nextLine()).startsWith("ready ");
            n2.awaitReady();
            n3.awaitReady();
            List<String> urls = addresses.stream().limit(2).map("https://"::concat).toList();
            MixedWorkload work = new MixedWorkload(urls, tls, token);
            work.run(units);
            LeakCheck.assertFlat(
                    n1,
                    directory,
                    measureWhenIdle(work.firstNode(), units, checksDisk),
                    () -> {
                        n3.kill();
                        work.run(units);
                        n3.restart();
                        work.run(units);
                        return measureWhenIdle(work.firstNode(), units, checksDisk);
                    });
        }
    }

    private NodeUnderTest startProcess() {
        List<String> arguments = new ArrayList<>(List.of("serve"));
        settings(0).forEach((setting, text) -> arguments.add("--" + setting.key() + "=" + text));
        List<String> javaOptions = List.of(LeakCheck.JAVA_OPTION);
        return NodeUnderTest.start(directory, javaOptions, arguments.toArray(String[]::new));
    }

    private Map<Setting, String> settings(int node) {
        String id = "n" + (node + 1);
        Map<Setting, String> settings = new EnumMap<>(Setting.class);
        settings.put(Setting.ID, id);
        settings.put(Setting.DATA, directory.resolve(id).toString());
        settings.put(Setting.HTTP, addresses.get(node));
        settings.put(
                Setting.CLUSTER, "n1=%s,n2=%s,n3=%s".formatted(addresses.subList(3, 6).toArray()));
        settings.put(Setting.PARTITIONS, "4");
        settings.put(Setting.STORAGE_SHARDS, node == 0 ? "2" : "1");
        settings.put(Setting.TLS_CA, directory.resolve("ca.pem").toString());
        settings.put(Setting.TLS_CERT, directory.resolve("node.pem").toString());
        settings.put(Setting.TLS_KEY, directory.resolve("node.key").toString());
        settings.put(Setting.ROOT_TOKEN_FILE, directory.resolve("token").toString());
        settings.put(Setting.HINTS_MAX_AGE, "2s");
        settings.put(Setting.TOMBSTONES_MIN_AGE, "3s");
        settings.put(Setting.ANTI_ENTROPY_INTERVAL, "2s");
        return settings;
    }

    private Map<String, Long> measureWhenIdle(ApiClient n1, int units, boolean checksDisk) {
        Await.until(
                "no hints or watchers remain",
                () ->
                        MetricsScrape.of(new String(n1.get("/metrics").body(), UTF_8))
                                        .sum("coterie_(hints|http_watchers)", "")
                                == 0);
        // Half of the values that a round writes. Receipts and transaction records stay for ten
        // minutes, and take less.
        long diskUnit = units * MixedWorkload.BYTES_PER_UNIT;
        return checksDisk
                ? Map.of("disk", LeakCheck.bytesIn(directory.resolve("n1")) / diskUnit)
                : Map.of();
    }
}
