package coterie.cli.endtoend.clients;

import static coterie.cli.testkit.PartitionableCluster.await;
import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import coterie.cli.testkit.EmbeddedCluster;
import coterie.client.Batch;
import coterie.client.Bucket;
import coterie.client.Codec;
import coterie.client.Coterie;
import coterie.client.Options;
import coterie.client.Request;
import coterie.config.Setting;
import coterie.config.SettingSources;
import coterie.ring.await.Await;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.function.Consumer;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** The Java client's choice among six real nodes. */
@Tag("ci")
class DirectRoutingTest {
    @TempDir private Path directory;

    private static long forwarded(EmbeddedCluster cluster) {
        return (long)
                IntStream.range(0, 6)
                        .boxed()
                        .flatMap(node ->
                                new String(
                                                cluster.api(node)
                                                        .get("/metrics")
                                                        .requireSuccess()
                                                        .body(),
                                                UTF_8)
                                        .lines())
                        .filter(line -> line.contains("event=\"write-forwarded\""))
                        .mapToDouble(
                                line -> Double.parseDouble(line.substring(line.lastIndexOf(' '))))
                        .sum();
    }

    /** Makes five kinds of writes for each key, and returns the share that was forwarded. */
    private static double forwardedShare(EmbeddedCluster cluster, Coterie client, int keys) {
        long before = forwarded(cluster);
        Bucket<String> plain = client.bucket("plain", Codec.TEXT, String::concat);
        Batch batch = client.batch();
        for (int i = 0; i < keys; i++) {
            plain.overwrite("k" + i, "v").join();
            client.bucket("orders@", Codec.TEXT, String::concat).overwrite(i + "/ü", "v").join();
            client.strongBucket("strong", Codec.TEXT).put("k" + i, "v").join();
            client.maps("maps").update("k" + i, map -> map.increment("n", 1)).join();
            batch.overwrite(plain, "batch" + i, "v");
        }
        batch.sendOrFail().join();
        return (forwarded(cluster) - before) / (5.0 * keys);
    }

    @Test
    void writesAreNotForwardedAndAStaleRingCostsOnlyAHop() throws Exception {
        try (EmbeddedCluster cluster = new EmbeddedCluster(directory, 6, new SettingSources());
                Coterie rotating = cluster.client();
                Coterie direct =
                        Coterie.builder(cluster.url(0)).timeout(Await.LIMIT).attempts(12).build()) {
            cluster.awaitClusterId().awaitSafe();
            assertThat(forwardedShare(cluster, rotating, 20)).isGreaterThan(0.25);
            // A stalled machine makes nodes and the client divert writes, so any one round may
            // miss.
            await("under 1% are forwarded", () -> forwardedShare(cluster, direct, 40) < 0.01);

            var counts =
                    direct.with(Options.DEFAULT.strict())
                            .blocking()
                            .bucket("counts", Codec.json(Integer.class), Math::max);
            var strong = direct.blocking().strongBucket("counts", Codec.json(Integer.class));
            for (int i = 0; i < 30; i++) {
                counts.add("k" + i, i);
                strong.put("k" + i, i);
            }
            // An idle client does not fetch the ring.
            cluster.run(0, "set", "n2", "--weight", "0", "--wait").assertSuccess();
            for (int i = 0; i < 30; i++) {
                assertThat(counts.update("k" + i, old -> old.orElseThrow() + 1).value())
                        .contains(i + 1);
                assertThat(strong.update("k" + i, old -> old.orElseThrow() + 1).value())
                        .contains(i + 1);
            }
            await("the new ring is used", () -> forwardedShare(cluster, direct, 40) < 0.01);

            cluster.kill(0);
            for (int i = 0; i < 30; i++) {
                assertThat(counts.get("k" + i).value()).contains(i + 1);
            }
        }
    }

    @Test
    void eachKeyGoesToTheFirstNodeOfItsPreferenceList() throws Exception {
        try (EmbeddedCluster cluster = new EmbeddedCluster(directory, 6, new SettingSources());
                Coterie client = Coterie.builder(cluster.url(0)).timeout(Await.LIMIT).build()) {
            cluster.awaitClusterId().awaitSafe();
            for (int i = 0; i < 20; i++) {
                String bucket = i % 2 == 0 ? "plain" : "orders%40";
                String key = "%C3%BC" + "k".repeat(4 * i) + "/" + i;
                Request list =
                        Request.of(
                                "GET",
                                "/v1/cluster/preference-list?bucket=" + bucket + "&key=" + key);
                String first =
                        client.send(list).join().successful().json().at("/primaries/0").asString();
                Request read = Request.of("GET", "/v1/kv/" + bucket + "/" + key);
                await(
                        first + " coordinates " + read,
                        () -> first.equals(client.send(read).join().header("Coterie-Coordinator")));
            }
        }
    }

    @Test
    void aClientWithUrlsOfTwoRegionsUsesOnlyTheMembersOfTheFirst() throws Exception {
        try (EmbeddedCluster cluster = new EmbeddedCluster(directory, 3, 2, new SettingSources());
                Coterie client =
                        Coterie.builder(cluster.url(3), cluster.url(0))
                                .timeout(Await.LIMIT)
                                .build()) {
            List<String> used = new ArrayList<>();
            await(
                    "three members are used",
                    () -> {
                        for (int i = 0; i < 20; i++) {
                            used.add(
                                    client.send(Request.of("GET", "/v1/kv/b/k" + i))
                                            .join()
                                            .header("Coterie-Coordinator"));
                        }
                        return used.stream().distinct().count() >= 3;
                    });
            assertThat(used).containsOnly("n4", "n5", "n6");
        }
    }

    /** Prints the manual's figures. The CPU time is that of the nodes and the client together. */
    @Test
    @Tag("long")
    @Tag("load")
    void reportsLatencyAndCpuTime() throws Exception {
        try (EmbeddedCluster cluster =
                        new EmbeddedCluster(
                                directory, 6, new SettingSources().flag(Setting.PARTITIONS, "64"));
                Coterie rotating = cluster.client();
                Coterie direct = Coterie.builder(cluster.url(0)).timeout(Await.LIMIT).build()) {
            cluster.awaitClusterId().awaitSafe();
            for (int round = 0; round < 6; round++) {
                for (Coterie client :
                        round % 2 == 0 ? List.of(rotating, direct) : List.of(direct, rotating)) {
                    String name = (client.equals(direct) ? "direct" : "rotation") + round;
                    var plain = client.blocking().bucket(name, Codec.TEXT, String::concat);
                    var strong = client.blocking().strongBucket(name, Codec.TEXT);
                    report(cluster, name + " write", key -> plain.add(key, "v".repeat(100)));
                    report(cluster, name + " read", plain::get);
                    report(
                            cluster,
                            name + " strong-write",
                            key -> strong.put(key, "v".repeat(100)));
                }
            }
        }
    }

    private static void report(EmbeddedCluster cluster, String name, Consumer<String> request) {
        long[] micros = new long[400];
        long forwardedBefore = forwarded(cluster);
        Duration cpuBefore = ProcessHandle.current().info().totalCpuDuration().orElseThrow();
        for (int i = 0; i < micros.length; i++) {
            long start = System.nanoTime();
            request.accept("k" + i);
            micros[i] = (System.nanoTime() - start) / 1_000;
        }
        Duration cpu =
                ProcessHandle.current().info().totalCpuDuration().orElseThrow().minus(cpuBefore);
        Arrays.sort(micros);
        System.out.println(
                "%s: p50 %s us, p99 %s us, CPU %s us, forwarded %s of %s"
                        .formatted(
                                name,
                                micros[micros.length / 2],
                                micros[micros.length * 99 / 100],
                                cpu.toNanos() / 1_000 / micros.length,
                                forwarded(cluster) - forwardedBefore,
                                micros.length));
    }
}
