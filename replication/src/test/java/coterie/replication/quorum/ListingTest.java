package coterie.replication.quorum;

import static org.assertj.core.api.Assertions.assertThat;

import coterie.replication.ShardFixture;
import coterie.replication.api.BucketProperties;
import coterie.replication.api.Failure;
import coterie.replication.api.ListOutcome;
import coterie.replication.api.ListRequest;
import coterie.replication.api.Quorum;
import coterie.replication.api.ReplicaCount;
import coterie.replication.membership.metadata.ClusterMetadata;
import coterie.replication.testkit.ScriptedCluster;
import coterie.replication.transport.message.PeerRequest;
import coterie.ring.Key;
import coterie.ring.property.Property;
import coterie.storage.PendingRepairChange;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.random.RandomGenerator;
import java.util.stream.IntStream;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Test;

/** What a listing finds where replicas differ. */
class ListingTest {

    private static final int COPIES = 3;
    private static final List<String> NODES = List.of("n1", "n2", "n3");
    private static final List<Key> KEYS =
            IntStream.range(10, 30).mapToObj(ShardFixture::key).toList();
    private static final long TIMEOUT_NANOS = 5_000_000_000L;

    private final ScriptedCluster troupe = settled();

    /** Nodes that have been compared with each other since their disks were empty. */
    private static ScriptedCluster settled() {
        ScriptedCluster troupe = new ScriptedCluster(NODES.size(), 4);
        NODES.forEach(node ->
                troupe.engine(node)
                        .change(new PendingRepairChange.AcknowledgeStart(List.of()), () -> {}));
        troupe.pass(20);
        return troupe;
    }

    private static List<Key> listed(
            ScriptedCluster troupe,
            String node,
            @Nullable ReplicaCount r,
            int limit,
            byte @Nullable [] after) {
        List<ListOutcome> outcomes = new ArrayList<>();
        troupe.node(node)
                .ordinaryKeys()
                .list(
                        new ListRequest("b", new byte[0], after, limit, r, TIMEOUT_NANOS),
                        outcomes::add);
        troupe.pass(1_000);
        assertThat(outcomes).hasSize(1).first().isInstanceOf(ListOutcome.Listed.class);
        ListOutcome.Listed page = (ListOutcome.Listed) outcomes.getFirst();
        List<Key> keys = new ArrayList<>();
        page.keys().forEach(key -> keys.add(Key.of("b", key)));
        byte[] next = page.next();
        if (next != null) {
            assertThat(page.keys()).hasSize(limit);
            List<Key> more = listed(troupe, node, r, limit, next);
            assertThat(more)
                    .as("what follows %s", new String(next, StandardCharsets.UTF_8))
                    .isNotEmpty();
            keys.addAll(more);
        }
        return keys;
    }

    private List<Key> listed(String node, @Nullable ReplicaCount r) {
        return listed(troupe, node, r, ListRequest.MAX_LIMIT, null);
    }

    private void store(String... nodes) {
        for (int i = 0; i < KEYS.size(); i++) {
            for (String node : nodes) {
                troupe.store(node, KEYS.get(i), ShardFixture.written(i + 1), COPIES);
            }
        }
    }

    @Test
    void aQuorumOfReplicasKnowsWhatTheNodeThatIsAskedHasMissed() {
        store("n2", "n3");

        assertThat(listed("n1", null)).as("what any one replica says").isEmpty();
        assertThat(listed("n1", ReplicaCount.Word.QUORUM)).isEqualTo(KEYS);
    }

    /**
     * @param holders for each key the one node that has missed it, or none
     */
    private record Gaps(List<Integer> holders, int limit, String asked) {
        static Gaps from(RandomGenerator random) {
            return new Gaps(
                    KEYS.stream().map(_ -> random.nextInt(NODES.size() + 1)).toList(),
                    random.nextInt(1, KEYS.size() + 2),
                    NODES.get(random.nextInt(NODES.size())));
        }
    }

    @Test
    void whatAQuorumHasTakenAQuorumListsOnceOnPagesOfAnySize() {
        Property.forAll(
                60,
                Gaps::from,
                gaps -> {
                    ScriptedCluster cluster = settled();
                    for (int i = 0; i < KEYS.size(); i++) {
                        for (int node = 0; node < NODES.size(); node++) {
                            if (node != gaps.holders().get(i)) {
                                cluster.store(
                                        NODES.get(node),
                                        KEYS.get(i),
                                        ShardFixture.written(i + 1),
                                        COPIES);
                            }
                        }
                    }
                    assertThat(
                                    listed(
                                            cluster,
                                            gaps.asked(),
                                            ReplicaCount.Word.QUORUM,
                                            gaps.limit(),
                                            null))
                            .isEqualTo(KEYS);
                });
    }

    @Test
    void aReplicaWhoseDiskWasLostDoesNotCount() {
        store("n1", "n2");
        troupe.crash("n1");
        troupe.wipe("n1");
        troupe.start("n1");
        troupe.pass(20);

        assertThat(listed("n1", ReplicaCount.Word.QUORUM)).isEqualTo(KEYS);
    }

    private void copiesAre(int n) {
        BucketProperties properties =
                new BucketProperties(
                        n,
                        ReplicaCount.Word.ONE,
                        ReplicaCount.Word.ONE,
                        Quorum.Kind.SLOPPY,
                        BucketProperties.Conflict.SIBLINGS);
        ClusterMetadata agreed =
                new ClusterMetadata(
                        troupe.membership(),
                        new TreeMap<>(),
                        new TreeMap<>(Map.of("b", properties)));
        NODES.forEach(node -> troupe.node(node).adopt(agreed));
        troupe.pass(20);
    }

    /** A bucket may wish for more copies than there are members. */
    @Test
    void aListingThatFailsNamesHowManyReplicasThereAreAndWhichAreMissing() {
        copiesAre(5);
        troupe.onArrival((to, message) ->
                to.value().equals("n1") || !(message instanceof PeerRequest.ListKeys));
        List<ListOutcome> outcomes = new ArrayList<>();
        troupe.node("n1")
                .ordinaryKeys()
                .list(
                        new ListRequest(
                                "b", new byte[0], null, 10, ReplicaCount.Word.ALL, TIMEOUT_NANOS),
                        outcomes::add);
        troupe.pass(6_000);

        assertThat(outcomes).singleElement().isInstanceOf(Failure.QuorumNotMet.class);
        Failure.QuorumNotMet missed = (Failure.QuorumNotMet) outcomes.getFirst();
        assertThat(missed.required()).isEqualTo(3);
        assertThat(missed.received()).isEqualTo(1);
        assertThat(missed.replicas())
                .extracting(report -> report.replica().node() + " " + report.state())
                .containsExactlyInAnyOrder("n1 OK", "n2 TIMEOUT", "n3 TIMEOUT");
    }

    @Test
    void aBucketOfOneCopyIsListedByThoseWhoHoldIt() {
        copiesAre(1);
        for (int i = 0; i < KEYS.size(); i++) {
            Key key = KEYS.get(i);
            String holder =
                    ScriptedCluster.primaries(troupe.membership().ring(), key, 1)
                            .getFirst()
                            .value();
            troupe.store(holder, key, ShardFixture.written(i + 1), 1);
        }

        for (String node : NODES) {
            assertThat(listed(node, null)).as("asked at %s", node).isEqualTo(KEYS);
        }
    }

    @Test
    void aReplicaThatIsOverloadedForAMomentIsAskedAgain() {
        copiesAre(1);
        store("n1", "n2", "n3");
        int[] refusals = {0};
        NODES.forEach(node -> troupe.shard(node).rejectReads(() -> refusals[0]++ % 5 != 4));

        assertThat(listed("n1", null)).isEqualTo(KEYS);
        assertThat(refusals[0]).isGreaterThan(NODES.size());
    }

    /** One whose disk has failed rejects permanently. */
    @Test
    void aReplicaThatStaysOverloadedIsPassedOver() {
        store("n1", "n2", "n3");
        troupe.shard("n1").rejectReads(() -> true);

        assertThat(listed("n1", null)).isEqualTo(KEYS);
        assertThat(listed("n2", ReplicaCount.Word.QUORUM)).isEqualTo(KEYS);
    }
}
