package coterie.features.scan;

import static org.assertj.core.api.Assertions.assertThat;

import coterie.cluster.api.Failure;
import coterie.cluster.api.ListOutcome;
import coterie.cluster.api.ListRequest;
import coterie.cluster.bucket.BucketProperties;
import coterie.cluster.bucket.Quorum;
import coterie.cluster.bucket.ReplicaCount;
import coterie.cluster.metadata.Command;
import coterie.cluster.testkit.TestRings;
import coterie.node.testkit.ScriptedCluster;
import coterie.replication.ShardFixture;
import coterie.ring.Key;
import coterie.ring.property.Property;
import coterie.storage.PendingRepairChange;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.List;
import java.util.random.RandomGenerator;
import java.util.stream.IntStream;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Test;

/** Tests key listings when replicas differ or fail. */
class ListingTest {

    private static final int REPLICA_COUNT = 3;
    private static final List<String> NODES = List.of("n1", "n2", "n3");
    private static final List<Key> KEYS =
            IntStream.range(10, 30).mapToObj(ShardFixture::key).toList();
    private static final long TIMEOUT_NANOS = 5_000_000_000L;

    private final ScriptedCluster cluster = verifiedCluster();

    /** Returns a cluster with no pending repairs from its empty start. */
    private static ScriptedCluster verifiedCluster() {
        ScriptedCluster cluster = new ScriptedCluster(NODES.size(), 4);
        NODES.forEach(node ->
                cluster.engine(node)
                        .updatePendingRepairs(
                                new PendingRepairChange.AcknowledgeLostWrites(List.of()),
                                () -> {}));
        cluster.advanceMillis(20);
        return cluster;
    }

    private static List<Key> listKeys(
            ScriptedCluster cluster,
            String node,
            @Nullable ReplicaCount r,
            int limit,
            byte @Nullable [] after) {
        List<ListOutcome> outcomes = new ArrayList<>();
        cluster.node(node)
                .ordinaryKeys()
                .list(
                        new ListRequest("b", new byte[0], after, limit, r, null, TIMEOUT_NANOS),
                        outcomes::add);
        cluster.advanceMillis(1_000);
        assertThat(outcomes).hasSize(1).first().isInstanceOf(ListOutcome.Listed.class);
        ListOutcome.Listed page = (ListOutcome.Listed) outcomes.getFirst();
        List<Key> keys = new ArrayList<>();
        page.keys().forEach(key -> keys.add(Key.of("b", key)));
        byte[] next = page.next();
        if (next != null) {
            assertThat(page.keys()).hasSize(limit);
            List<Key> more = listKeys(cluster, node, r, limit, next);
            assertThat(more)
                    .as("keys after %s", new String(next, StandardCharsets.UTF_8))
                    .isNotEmpty();
            keys.addAll(more);
        }
        return keys;
    }

    private List<Key> listKeys(String node, @Nullable ReplicaCount r) {
        return listKeys(cluster, node, r, ListRequest.MAX_LIMIT, null);
    }

    private void store(String... nodes) {
        for (int i = 0; i < KEYS.size(); i++) {
            for (String node : nodes) {
                cluster.store(
                        node, KEYS.get(i), ShardFixture.siblingsWithCounter(i + 1), REPLICA_COUNT);
            }
        }
    }

    @Test
    void quorumListingIncludesKeysThatTheCoordinatorMissed() {
        store("n2", "n3");

        assertThat(listKeys("n1", ReplicaCount.Symbolic.ONE)).isEmpty();
        assertThat(listKeys("n1", null)).isEqualTo(KEYS);
        assertThat(listKeys("n1", ReplicaCount.Symbolic.QUORUM)).isEqualTo(KEYS);
    }

    /**
     * @param missingNodeIndexes for each key, the index of the node that lacks it; out of range if
     *     all nodes have it
     */
    private record ListingScenario(
            List<Integer> missingNodeIndexes, int limit, String coordinator) {
        static ListingScenario from(RandomGenerator random) {
            return new ListingScenario(
                    KEYS.stream().map(_ -> random.nextInt(NODES.size() + 1)).toList(),
                    random.nextInt(1, KEYS.size() + 2),
                    NODES.get(random.nextInt(NODES.size())));
        }
    }

    @Test
    void quorumListingReturnsEachQuorumWrittenKeyOnceForAnyPageSize() {
        Property.forAll(
                60,
                ListingScenario::from,
                scenario -> {
                    ScriptedCluster cluster = verifiedCluster();
                    for (int i = 0; i < KEYS.size(); i++) {
                        for (int node = 0; node < NODES.size(); node++) {
                            if (node != scenario.missingNodeIndexes().get(i)) {
                                cluster.store(
                                        NODES.get(node),
                                        KEYS.get(i),
                                        ShardFixture.siblingsWithCounter(i + 1),
                                        REPLICA_COUNT);
                            }
                        }
                    }
                    assertThat(
                                    listKeys(
                                            cluster,
                                            scenario.coordinator(),
                                            ReplicaCount.Symbolic.QUORUM,
                                            scenario.limit(),
                                            null))
                            .isEqualTo(KEYS);
                });
    }

    @Test
    void aListingContinuesAfterAPauseOfItsMerge() {
        List<Key> keys =
                IntStream.rangeClosed(0, ListOperation.MAX_MERGED_PER_TASK)
                        .mapToObj(i -> ShardFixture.key(1_000 + i))
                        .toList();
        keys.forEach(key ->
                cluster.store("n1", key, ShardFixture.siblingsWithCounter(1), REPLICA_COUNT));

        assertThat(listKeys("n1", null)).isEqualTo(keys);
    }

    @Test
    void replicaThatLostItsDiskDoesNotCountTowardsAListingQuorum() {
        store("n1", "n2");
        cluster.crash("n1");
        cluster.wipe("n1");
        cluster.start("n1");
        cluster.advanceMillis(20);

        assertThat(listKeys("n1", ReplicaCount.Symbolic.QUORUM)).isEqualTo(KEYS);
    }

    private void setReplicaCount(int n) {
        BucketProperties properties =
                new BucketProperties(
                        n,
                        ReplicaCount.Symbolic.ONE,
                        ReplicaCount.Symbolic.ONE,
                        Quorum.Kind.SLOPPY,
                        BucketProperties.Conflict.SIBLINGS);
        cluster.applyMetadata(new Command.SetBucket("b", properties, true));
        cluster.advanceMillis(20);
    }

    /** The bucket's N exceeds the number of members here. */
    @Test
    void failedListingReportsTheRequiredCountAndEachReplicaState() {
        setReplicaCount(5);
        cluster.setMessageFilter(
                (to, message) -> to.value().equals("n1") || !(message instanceof ListPartitions));
        List<ListOutcome> outcomes = new ArrayList<>();
        cluster.node("n1")
                .ordinaryKeys()
                .list(
                        new ListRequest(
                                "b",
                                new byte[0],
                                null,
                                10,
                                ReplicaCount.Symbolic.ALL,
                                null,
                                TIMEOUT_NANOS),
                        outcomes::add);
        cluster.advanceMillis(6_000);

        assertThat(outcomes).singleElement().isInstanceOf(Failure.QuorumNotMet.class);
        Failure.QuorumNotMet failure = (Failure.QuorumNotMet) outcomes.getFirst();
        assertThat(failure.required()).isEqualTo(3);
        assertThat(failure.received()).isEqualTo(1);
        assertThat(failure.replicas())
                .extracting(report -> report.replica().node() + " " + report.state())
                .containsExactlyInAnyOrder("n1 OK", "n2 TIMEOUT", "n3 TIMEOUT");
    }

    @Test
    void bucketWithOneReplicaCanBeListedThroughAnyNode() {
        setReplicaCount(1);
        for (int i = 0; i < KEYS.size(); i++) {
            Key key = KEYS.get(i);
            String holder =
                    TestRings.primaries(cluster.membership().ring(), key, 1).getFirst().value();
            cluster.store(holder, key, ShardFixture.siblingsWithCounter(i + 1), 1);
        }

        for (String node : NODES) {
            assertThat(listKeys(node, null)).as("listed through %s", node).isEqualTo(KEYS);
        }
    }

    @Test
    void brieflyOverloadedReplicaIsRetried() {
        setReplicaCount(1);
        store("n1", "n2", "n3");
        int[] readAttempts = {0};
        NODES.forEach(node -> cluster.shard(node).rejectReads(() -> readAttempts[0]++ % 5 != 4));

        assertThat(listKeys("n1", null)).isEqualTo(KEYS);
        assertThat(readAttempts[0]).isGreaterThan(NODES.size());
    }

    /** A replica with a failed disk rejects reads permanently. */
    @Test
    void permanentlyOverloadedReplicaIsSkipped() {
        store("n1", "n2", "n3");
        cluster.shard("n1").rejectReads(() -> true);

        assertThat(listKeys("n1", null)).isEqualTo(KEYS);
        assertThat(listKeys("n2", ReplicaCount.Symbolic.QUORUM)).isEqualTo(KEYS);
    }
}
