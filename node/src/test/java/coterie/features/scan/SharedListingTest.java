package coterie.features.scan;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import coterie.cluster.api.Coverage;
import coterie.cluster.api.ListOutcome;
import coterie.cluster.api.ListRequest;
import coterie.cluster.bucket.ReplicaCount;
import coterie.cluster.testkit.TestRings;
import coterie.node.PeerProtocols;
import coterie.node.testkit.ScriptedCluster;
import coterie.replication.ShardFixture;
import coterie.ring.Key;
import coterie.ring.NodeId;
import coterie.ring.property.Property;
import coterie.storage.PendingRepairChange;
import coterie.storage.version.Siblings;
import coterie.storage.version.Tombstone;
import java.util.ArrayList;
import java.util.List;
import java.util.SortedSet;
import java.util.SplittableRandom;
import java.util.TreeSet;
import java.util.random.RandomGenerator;
import java.util.stream.IntStream;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** Tests listings that ask a shard for all its partitions at once. */
class SharedListingTest {

    private static final long TIMEOUT_NANOS = 5_000_000_000L;
    private static final Siblings VALUE = ShardFixture.siblingsWithCounter(1);
    private static final Siblings DELETED =
            VALUE.write(
                    VALUE.context(),
                    ShardFixture.siblingsWithCounter(2, Tombstone.TOMBSTONE).values().getFirst());

    private static ScriptedCluster cluster(int nodes, int partitions) {
        ScriptedCluster cluster = new ScriptedCluster(nodes, partitions);
        for (int i = 1; i <= nodes; i++) {
            cluster.engine("n" + i)
                    .updatePendingRepairs(
                            new PendingRepairChange.AcknowledgeLostWrites(List.of()), () -> {});
        }
        cluster.advanceMillis(20);
        return cluster;
    }

    private static void store(ScriptedCluster cluster, Key key, Siblings siblings, int skipped) {
        List<NodeId> replicas = TestRings.primaries(cluster.membership().ring(), key, 3);
        for (int i = 0; i < replicas.size(); i++) {
            if (i != skipped) {
                cluster.store(replicas.get(i).value(), key, siblings, 3);
            }
        }
    }

    private static ListOutcome list(ScriptedCluster cluster, ListRequest request) {
        List<ListOutcome> outcomes = new ArrayList<>();
        cluster.node("n1").ordinaryKeys().list(request, outcomes::add);
        while (outcomes.isEmpty()) {
            cluster.advanceMillis(1);
        }
        return outcomes.getFirst();
    }

    private static ListOutcome.Listed firstPage(ScriptedCluster cluster, String bucket, int limit) {
        cluster.clearSentMessages();
        return (ListOutcome.Listed)
                list(cluster, new ListRequest(bucket, new byte[0], null, limit, TIMEOUT_NANOS));
    }

    @Test
    void pagesHaveExactlyTheLiveKeys() {
        Property.forAll(40, RandomGenerator::nextLong, SharedListingTest::checkPages);
    }

    /** Lists replicas that have missed writes and deletes, with a member down or a ring change. */
    private static void checkPages(long seed) {
        SplittableRandom random = new SplittableRandom(seed);
        int nodes = random.nextInt(3, 7);
        ScriptedCluster cluster = cluster(nodes, 1 << random.nextInt(3, 7));
        String bucket = random.nextBoolean() ? "b" : "c@";
        SortedSet<String> live = new TreeSet<>();
        int deletedPercent = random.nextInt(101);
        for (int i = random.nextInt(150); i > 0; i--) {
            String name = random.nextInt(4) + "/" + i;
            Key key = Key.of(bucket, name.getBytes(UTF_8));
            store(cluster, key, VALUE, random.nextInt(9));
            if (random.nextInt(100) < deletedPercent) {
                store(cluster, key, DELETED, random.nextInt(9));
            } else {
                live.add(name);
            }
        }
        int event = random.nextInt(4);
        switch (event) {
            case 0 -> cluster.crash("n2");
            case 1 -> cluster.shard("n2").rejectReads(() -> true);
            case 2 -> {
                cluster.start("n9");
                cluster.join("n9");
            }
            default -> {}
        }
        byte[] prefix = random.nextInt(4) == 0 ? new byte[] {'1'} : new byte[0];
        ReplicaCount r = random.nextBoolean() ? null : ReplicaCount.Symbolic.QUORUM;
        int limit = random.nextInt(1, 60);
        List<String> listed = new ArrayList<>();
        byte @Nullable [] after = null;
        do {
            ListRequest request =
                    new ListRequest(bucket, prefix, after, limit, r, null, TIMEOUT_NANOS);
            ListOutcome.Listed page = (ListOutcome.Listed) list(cluster, request);
            listed.addAll(names(page));
            after = page.next();
            assertThat(page.keys()).hasSizeBetween(after == null ? 0 : limit, limit);
            assertThat(page.coverage())
                    .isEqualTo(
                            new Coverage(
                                    event < 2 ? List.of(ScriptedCluster.id("n2")) : List.of(),
                                    false));
        } while (after != null);
        assertThat(listed)
                .containsExactlyElementsOf(prefix.length == 0 ? live : live.subSet("1", "2"));
    }

    private static List<String> names(ListOutcome.Listed page) {
        return page.keys().stream().map(key -> new String(key, UTF_8)).toList();
    }

    private static int requestsBy(ScriptedCluster cluster, String node) {
        return cluster.sentBy(node, ListPartitions.class).size();
    }

    @Test
    void pageOfThreeNodesTakesAtMostTwoRequestsForEachShard() {
        checkRequests(3, "b", 10);
    }

    /** The keys of a collection are all in one partition, which no estimate foresees. */
    @ParameterizedTest
    @CsvSource({"3, b, 300", "3, c@, 300", "8, b, 10", "8, b, 300", "8, c@, 300"})
    @Tag("ci")
    void pageTakesAtMostTwoRequestsForEachShard(int nodes, String bucket, int limit) {
        checkRequests(nodes, bucket, limit);
    }

    private static void checkRequests(int nodes, String bucket, int limit) {
        ScriptedCluster cluster = cluster(nodes, 256);
        List<String> names = IntStream.range(1_000, 1_600).mapToObj(i -> "k/" + i).toList();
        names.forEach(name -> store(cluster, Key.of(bucket, name.getBytes(UTF_8)), VALUE, -1));

        assertThat(names(firstPage(cluster, bucket, limit))).isEqualTo(names.subList(0, limit));

        assertThat(requestsBy(cluster, "n1")).isLessThanOrEqualTo(2 * nodes);
        assertThat(keysSentBy(cluster, "n2")).isLessThanOrEqualTo(2 * (limit + 1));
    }

    private static int keysSentBy(ScriptedCluster cluster, String node) {
        return cluster.sentBy(node, ListPartitions.Pages.class).stream()
                .flatMap(reply -> reply.pages().stream())
                .mapToInt(page -> page.entries().size())
                .sum();
    }

    @Test
    void replicaSkipsDeletedKeysWithoutFurtherRequests() {
        ScriptedCluster cluster = cluster(3, 64);
        for (int i = 1_000; i < 1_600; i++) {
            store(cluster, ShardFixture.key(i), i < 1_590 ? DELETED : VALUE, -1);
        }

        assertThat(firstPage(cluster, "b", 5).keys()).hasSize(5);
        assertThat(requestsBy(cluster, "n1")).isEqualTo(3);
    }

    @Test
    void longKeysFitIntoTheSmallestFrame() {
        ScriptedCluster cluster = cluster(1, 16);
        List<String> names =
                IntStream.range(1_000, 4_000).mapToObj(i -> i + "x".repeat(396)).toList();
        names.forEach(name -> store(cluster, Key.of("b", name.getBytes(UTF_8)), VALUE, -1));

        assertThat(names(firstPage(cluster, "b", ListRequest.MAX_LIMIT))).isEqualTo(names);
        assertThat(cluster.sentBy("n1", ListPartitions.Pages.class))
                .hasSizeGreaterThan(1)
                .allMatch(reply -> PeerProtocols.CODEC.toBytes(reply).length < 1 << 20);
    }
}
