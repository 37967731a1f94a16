package coterie.cli.endtoend.cluster;

import static coterie.cli.testkit.PartitionableCluster.await;
import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import coterie.cli.api.ApiClient;
import coterie.cli.api.UnreachableException;
import coterie.cli.testkit.EmbeddedCluster;
import coterie.cluster.testkit.Seeds;
import coterie.config.SettingSources;
import coterie.storage.lmdb.FileDamage;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.HexFormat;
import java.util.List;
import java.util.Map;
import java.util.SplittableRandom;
import java.util.TreeMap;
import java.util.concurrent.atomic.AtomicReference;
import java.util.random.RandomGenerator;
import java.util.stream.LongStream;
import java.util.stream.Stream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;
import tools.jackson.databind.JsonNode;

/**
 * Damages the files of one, two or all three nodes at once, and checks that they heal without harm.
 * Any damage may hit one copy of each shard. A third node's damage leaves its rows verifiable, so
 * that each strong key keeps two copies.
 */
class DamagedDiskTest {

    private static final int VICTIM = 2;
    private static final int KEYS_PER_BUCKET = 40;
    private static final List<String> BUCKETS =
            List.of("/v1/kv/b", "/v1/kv/c@", "/v1/strong/b", "/v1/strong/c@");
    private static final List<String> SMALL_FILES =
            List.of("agreement", "folder", "lives", "address");
    private static final String DELETED = "404";

    @TempDir private Path directory;

    private final Map<String, String> expected = new TreeMap<>();
    private final Map<String, String> contexts = new TreeMap<>();

    static LongStream firstSeeds() {
        return LongStream.rangeClosed(1, 2);
    }

    static LongStream manySeeds() {
        return Seeds.fromPropertyOrFirst(40).stream();
    }

    @Tag("ci")
    @ParameterizedTest(name = "seed {0}")
    @MethodSource("firstSeeds")
    void aDamagedNodeHeals(long seed) throws Exception {
        run(seed);
    }

    @Tag("long")
    @Tag("damaged-nodes")
    @ParameterizedTest(name = "seed {0}")
    @MethodSource("manySeeds")
    void manyDamagedNodesHeal(long seed) throws Exception {
        run(seed);
    }

    private void run(long seed) throws Exception {
        RandomGenerator random = new SplittableRandom(seed);
        int firstShard = random.nextInt(2);
        // A damaged small file may cost all of a node's copies.
        List<Integer> victims = List.of(VICTIM, 1, 0).subList(0, Math.max(1, (int) (seed % 4)));
        List<Path> shards =
                victims.stream()
                        .map(node ->
                                directory.resolve(
                                        "n" + (node + 1) + "/shard-" + (firstShard + node) % 2))
                        .toList();
        String damage = "no damage yet";
        try (EmbeddedCluster cluster =
                new EmbeddedCluster(directory, 3, new SettingSources()).awaitClusterId()) {
            write(cluster.api(0), random);
            stop(cluster, victims);
            for (Path shard : shards) {
                copy(shard);
            }
            start(cluster, victims);
            awaitSafe(cluster);
            write(cluster.api(VICTIM), random);
            stop(cluster, victims);

            damage = seed % 4 == 0 ? damageSmallFile(random) : damageShards(shards, random);
            if (damage.endsWith("coterie.folder")) {
                assertThatThrownBy(() -> cluster.start(VICTIM))
                        .hasMessageContainingAll("corrupt", "coterie.folder", "move the directory");
                Files.move(directory.resolve("n3"), directory.resolve("moved"));
            }
            start(cluster, victims);
            checkHealing(cluster, victims, seed % 3 != 0);
        } catch (Exception | AssertionError e) {
            throw new AssertionError("-Dseeds=" + seed + ": " + damage, e);
        }
    }

    private static void stop(EmbeddedCluster cluster, List<Integer> nodes) throws Exception {
        for (int node : nodes) {
            cluster.stop(node);
        }
    }

    private static void start(EmbeddedCluster cluster, List<Integer> nodes) throws Exception {
        for (int node : nodes) {
            cluster.start(node);
        }
    }

    private static void awaitSafe(EmbeddedCluster cluster) {
        await(
                "the cluster is safe",
                () ->
                        read(cluster.api(0), "/v1/cluster/safety")
                                .as(JsonNode.class)
                                .path("verdict")
                                .asString()
                                .equals("safe"));
    }

    private String damageShards(List<Path> shards, RandomGenerator random) throws IOException {
        List<String> damages = new ArrayList<>();
        for (Path shard : shards) {
            if (damages.size() < 2) {
                damages.add(FileDamage.inflict(shard, olderCopy(shard), random));
            } else {
                byte[] bytes = Files.readAllBytes(shard.resolve("data.mdb"));
                bytes[random.nextInt(Long.BYTES)] ^= 1;
                damages.add(
                        "a wrong page number in " + Files.write(shard.resolve("data.mdb"), bytes));
            }
        }
        return String.join("; ", damages);
    }

    private void checkHealing(EmbeddedCluster cluster, List<Integer> victims, boolean readsFirst) {
        // Otherwise it is the scrub that finds the damage.
        if (readsFirst) {
            checkReads(cluster.api(VICTIM));
        }
        for (int node : victims) {
            String id = "n" + (node + 1);
            awaitSafe(cluster);
            assertThat(cluster.run(0, "scrub", id).assertSuccess()).contains(id + " is whole");
        }
        awaitSafe(cluster);
        ApiClient api = cluster.api(0);
        for (String replica : List.of("n1", "n2", "n3")) {
            expected.forEach((path, value) -> {
                if (path.startsWith("/v1/kv/")) {
                    checkRead(api, path + "?replica=" + replica, value);
                }
            });
        }
        // Every quorum now needs the healed copy.
        cluster.kill(1);
        checkReads(cluster.api(VICTIM));
    }

    /** Creates all keys, or overwrites and deletes some of them. */
    private void write(ApiClient api, RandomGenerator random) {
        for (String bucket : BUCKETS) {
            for (int key = 0; key < KEYS_PER_BUCKET; key++) {
                String path = bucket + "/" + key % 7 + "/" + key;
                boolean exists = expected.containsKey(path);
                if (exists && random.nextBoolean()) {
                    continue;
                }
                boolean deletes = exists && random.nextBoolean();
                byte[] noise = new byte[key % 10 == 0 ? 5_000 : 150];
                random.nextBytes(noise);
                String value = deletes ? DELETED : HexFormat.of().formatHex(noise);
                Map<String, String> headers = new TreeMap<>();
                if (path.startsWith("/v1/kv/")) {
                    headers.put("Coterie-W", "all");
                    if (exists) {
                        headers.put("Coterie-Context", contexts.get(path));
                    }
                }
                contexts.put(
                        path,
                        api.request(
                                        deletes ? "DELETE" : "PUT",
                                        path,
                                        headers,
                                        deletes ? null : value.getBytes(UTF_8))
                                .requireSuccess()
                                .context());
                expected.put(path, value);
            }
        }
    }

    private void checkReads(ApiClient api) {
        expected.forEach((path, value) -> checkRead(api, path, value));
        for (String bucket : BUCKETS) {
            assertThat(read(api, bucket).as(JsonNode.class).path("keys"))
                    .map(key -> bucket + "/" + key.asString())
                    .containsExactlyInAnyOrderElementsOf(
                            expected.keySet().stream()
                                    .filter(path ->
                                            path.startsWith(bucket)
                                                    && !expected.get(path).equals(DELETED))
                                    .toList());
        }
    }

    private static void checkRead(ApiClient api, String target, String value) {
        ApiClient.ApiResponse response = read(api, target);
        assertThat(
                        response.status() == 200
                                ? new String(response.body(), UTF_8)
                                : String.valueOf(response.status()))
                .as(target)
                .isEqualTo(value);
    }

    /** Retries while the node restarts. */
    private static ApiClient.ApiResponse read(ApiClient api, String target) {
        AtomicReference<ApiClient.ApiResponse> response = new AtomicReference<>();
        await(
                target + " is available",
                () -> {
                    try {
                        response.set(api.request("GET", target, Map.of(), null));
                        return response.get().status() != 503;
                    } catch (UnreachableException _) {
                        return false;
                    }
                });
        return response.get();
    }

    private Path olderCopy(Path shard) {
        return directory.resolve("older-" + directory.relativize(shard).getName(0));
    }

    private void copy(Path shard) throws IOException {
        Path copy = olderCopy(shard);
        try (Stream<Path> files = Files.walk(shard)) {
            for (Path file : files.toList()) {
                Files.copy(file, copy.resolve(shard.relativize(file)));
            }
        }
    }

    private String damageSmallFile(RandomGenerator random) throws IOException {
        Path file =
                directory.resolve(
                        "n3/coterie." + SMALL_FILES.get(random.nextInt(SMALL_FILES.size())));
        byte[] bytes = Files.readAllBytes(file);
        int offset = random.nextInt(bytes.length - 1);
        return switch (random.nextInt(3)) {
            case 0 -> {
                Files.delete(file);
                yield "deleted " + file;
            }
            case 1 -> "shortened " + Files.write(file, Arrays.copyOf(bytes, offset));
            default -> {
                bytes[offset] ^= 1;
                yield "flipped a bit in " + Files.write(file, bytes);
            }
        };
    }
}
