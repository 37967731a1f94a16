package coterie.client;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import coterie.cli.monitor.MetricsScrape;
import coterie.cli.testkit.PartitionableCluster;
import coterie.cluster.transport.TestCertificateAuthority;
import coterie.ring.await.Await;
import io.netty.pkitesting.X509Bundle;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.function.IntFunction;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Shared requests over TLS, on nodes whose shards divide the keys of a group differently. */
@Tag("ci")
class SharingOnRealNodesTest {

    private static final int KEYS = 300;
    private static final List<Integer> SHARDS = List.of(1, 2, 3);

    @TempDir private Path directory;

    @Test
    void everyCallGetsItsOwnResultAlsoWithANodeDown() throws Exception {
        TestCertificateAuthority authority = TestCertificateAuthority.named("nodes");
        X509Bundle certificate = authority.issueCertificate("n1", "n2", "n3");
        Path ca = Files.writeString(directory.resolve("ca"), authority.root().getCertificatePEM());
        Path cert =
                Files.writeString(directory.resolve("cert"), certificate.getCertificatePathPEM());
        Path key = Files.writeString(directory.resolve("key"), certificate.getPrivateKeyPEM());
        try (PartitionableCluster cluster =
                new PartitionableCluster(
                        directory, 3, "--tls.cert=" + cert, "--tls.key=" + key, "--tls.ca=" + ca)) {
            cluster.bypassProxies();
            for (int node = 0; node < 3; node++) {
                cluster.setSize(node, SHARDS.get(node), 2);
            }
            cluster.startAll();
            try (Coterie writer = clientOf(cluster, 0, ca)) {
                Bucket<String> bucket = writer.bucket("b", Codec.TEXT);
                callForAllKeys(i -> bucket.overwrite("k" + i, "old"));
                callForAllKeys(i -> bucket.overwrite("k" + i, valueOf(i)));
                assertThat(callForAllKeys(i -> bucket.get("k" + i)))
                        .map(read -> read.value().orElseThrow())
                        .isEqualTo(allValues());

                byte[] metrics = writer.send(Request.of("GET", "/metrics")).join().body();
                assertThat(
                                MetricsScrape.of(new String(metrics, UTF_8))
                                        .sum("coterie_events_total", "writes-shared-round"))
                        .isPositive();
            }

            cluster.kill(0);

            try (Coterie reader = clientOf(cluster, 1, ca)) {
                Bucket<String> bucket = reader.bucket("b", Codec.TEXT);
                assertThat(callForAllKeys(i -> bucket.get("k" + i)))
                        .map(read -> read.value().orElseThrow())
                        .isEqualTo(allValues());
            }
        }
    }

    private static Coterie clientOf(PartitionableCluster cluster, int node, Path ca)
            throws Exception {
        return Coterie.builder(cluster.url(node).replace("http:", "https:"))
                .trust(ca)
                .timeout(Await.LIMIT)
                .attempts(12)
                .directRouting(false)
                .shareAlways()
                .build();
    }

    /** One value is too large for a shared request. */
    private static String valueOf(int index) {
        return ("v" + index).repeat(index == 7 ? 50_000 : 100);
    }

    private static List<String> allValues() {
        return IntStream.range(0, KEYS).mapToObj(SharingOnRealNodesTest::valueOf).toList();
    }

    private static <T> List<T> callForAllKeys(IntFunction<CompletableFuture<T>> call) {
        List<CompletableFuture<T>> calls = IntStream.range(0, KEYS).mapToObj(call).toList();
        return calls.stream().map(CompletableFuture::join).toList();
    }
}
