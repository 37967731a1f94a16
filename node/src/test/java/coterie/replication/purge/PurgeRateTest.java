package coterie.replication.purge;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import coterie.cluster.environment.Event;
import coterie.cluster.metadata.ClusterVersion;
import coterie.cluster.status.ReclaimKind;
import coterie.cluster.testkit.TestRings;
import coterie.node.testkit.ScriptedCluster;
import coterie.replication.ShardFixture;
import coterie.replication.repair.RepairRequest.CollectTombstones;
import coterie.replication.repair.RepairRequest.Phase;
import coterie.ring.Key;
import coterie.ring.PartitionId;
import coterie.ring.Partitioner;
import coterie.storage.row.ReplicatedRecord;
import coterie.storage.update.CommitStep;
import coterie.storage.update.Merge;
import coterie.storage.update.Slot;
import coterie.storage.version.Tombstone;
import java.util.List;
import java.util.Set;
import java.util.TreeSet;
import java.util.function.BooleanSupplier;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Purging on three nodes with one shard each, which are a round trip of 100 ms apart. */
class PurgeRateTest {

    private static final List<String> NODES = List.of("n1", "n2", "n3");
    private static final int PARTITIONS = 64;
    private static final int COMMIT_KEYS = 500;
    private static final long STEP_MILLIS = 50;

    private final ScriptedCluster cluster =
            new ScriptedCluster(TestRings.ringOf(3, PARTITIONS), ClusterVersion.LATEST, false);

    PurgeRateTest() {
        cluster.advanceMillis(10_000);
        cluster.delayMessages(50);
    }

    private void storeTombstones(String bucket, int count) {
        Merge tombstone =
                new Merge(
                        new ReplicatedRecord(
                                ShardFixture.siblingsWithCounter(1, Tombstone.TOMBSTONE), 3),
                        false);
        for (int first = 0; first < count; first += COMMIT_KEYS) {
            List<CommitStep> steps =
                    IntStream.range(first, first + COMMIT_KEYS)
                            .mapToObj(i -> Key.of(bucket, ("all/" + i).getBytes(UTF_8)))
                            .map(key ->
                                    new CommitStep(new Slot.LocalReplica(key), tombstone, _ -> {}))
                            .toList();
            NODES.forEach(node -> cluster.engine(node).update(steps));
            cluster.advanceMillis(10);
        }
        NODES.forEach(node -> cluster.shard(node).requestFlush());
        cluster.advanceMillis(100);
    }

    private void repair() {
        NODES.forEach(node -> cluster.node(node).repair().startRound(_ -> {}));
    }

    /** Returns the virtual milliseconds that it took. */
    private long advanceUntil(BooleanSupplier condition) {
        long millis = 0;
        for (; !condition.getAsBoolean(); millis += STEP_MILLIS) {
            assertThat(millis).as("virtual time").isLessThan(600_000);
            cluster.advanceMillis(STEP_MILLIS);
        }
        return millis;
    }

    private long keysOn(String node) {
        return cluster.engine(node).statistics().keys();
    }

    /** The keys of a collection are all in one partition. */
    @Tag("ci")
    @ParameterizedTest
    @ValueSource(strings = {"spread", "collection@"})
    void shardPurgesFiveThousandTombstonesASecond(String bucket) {
        int count = 30_000;
        storeTombstones(bucket, count);
        repair();

        // The replicas complete their proofs at different times.
        var _ = advanceUntil(() -> keysOn("n1") <= count * 3 / 4);
        long millis = advanceUntil(() -> keysOn("n1") <= count / 4);
        var _ = advanceUntil(() -> NODES.stream().allMatch(node -> keysOn(node) == 0));

        assertThat(count / 2 * 1_000L / millis).isGreaterThanOrEqualTo(5_000);
        assertThat(cluster.count(Event.TOMBSTONE_PURGED)).isEqualTo(3L * count);
    }

    @Test
    @Tag("ci")
    void everyPartitionHasATurnBeforeALargeOneHasFinished() {
        int count = 30_000;
        storeTombstones(collectionInFirstPartition(), count);
        storeTombstones("spread", 2_000);
        repair();

        var _ = advanceUntil(() -> NODES.stream().allMatch(node -> keysOn(node) == 0));

        String proposer = cluster.membership().ring().replicas(PartitionId.of(0)).first().value();
        List<CollectTombstones> proposals =
                cluster.sentBy(proposer, CollectTombstones.class).stream()
                        .filter(request -> request.phase() == Phase.AGREE)
                        .toList();
        Set<PartitionId> served = new TreeSet<>();
        int proposedOfFirst = 0;
        // Each proposal goes to two peers.
        for (int i = 0; proposedOfFirst < 2 * count; i++) {
            CollectTombstones proposal = proposals.get(i);
            served.add(proposal.partition());
            proposedOfFirst += proposal.partition().value() == 0 ? proposal.tombstones().size() : 0;
        }
        assertThat(proposals).map(CollectTombstones::partition).isSubsetOf(served);
    }

    private String collectionInFirstPartition() {
        Partitioner partitioner = cluster.membership().ring().partitioner();
        return IntStream.range(0, 10_000)
                .mapToObj(i -> "c" + i + "@")
                .filter(bucket ->
                        partitioner.of(Key.of(bucket, "all/".getBytes(UTF_8))).value() == 0)
                .findFirst()
                .orElseThrow();
    }

    @Test
    void passSkipsTheRestOfACollectionThatAReplicaDeclines() {
        int count = 6_000;
        storeTombstones(collectionInFirstPartition(), count);
        String proposer = cluster.membership().ring().replicas(PartitionId.of(0)).first().value();

        // The other replicas run no round, so they have no proof.
        cluster.node(proposer).repair().startRound(_ -> {});
        cluster.advanceMillis(15_000);

        assertThat(
                        cluster.sentBy(proposer, CollectTombstones.class).stream()
                                .flatMap(request -> request.tombstones().stream())
                                .distinct()
                                .count())
                .isBetween(
                        1L,
                        (long) PurgeScheduler.MAX_BATCHES_IN_FLIGHT
                                * PurgePass.MAX_BATCH_TOMBSTONES);
        assertThat(cluster.node(proposer).overdueMillis(ReclaimKind.TOMBSTONES))
                .isGreaterThan(10_000);
    }

    @Test
    void tombstonesBehindADeclinedCollectionAreProposedInTheSamePass() {
        String collection = collectionInFirstPartition();
        storeTombstones(collection, 3_000);
        storeTombstones("spread", 1_000);
        long collectionHash = Key.of(collection, "all/".getBytes(UTF_8)).hash();
        Partitioner partitioner = cluster.membership().ring().partitioner();
        List<Key> behind =
                IntStream.range(0, 1_000)
                        .mapToObj(i -> Key.of("spread", ("all/" + i).getBytes(UTF_8)))
                        .filter(key -> partitioner.of(key).value() == 0)
                        .filter(key -> Long.compareUnsigned(key.hash(), collectionHash) > 0)
                        .toList();
        String proposer = cluster.membership().ring().replicas(PartitionId.of(0)).first().value();

        cluster.node(proposer).repair().startRound(_ -> {});
        cluster.advanceMillis(15_000);

        assertThat(behind).isNotEmpty();
        assertThat(
                        cluster.sentBy(proposer, CollectTombstones.class).stream()
                                .flatMap(request -> request.tombstones().stream())
                                .map(purge -> purge.expected().key())
                                .filter(key -> key.bucket().equals("spread")))
                .containsAll(behind);
    }

    @Test
    void backlogIsOverdueWhileAMemberIsDownAndDrainsAfterItsReturn() {
        storeTombstones("spread", 1_000);
        cluster.stop("n3");
        cluster.advanceMillis(120_000);
        assertThat(keysOn("n1")).isEqualTo(1_000);
        assertThat(cluster.engine("n1").statistics().tombstones()).isEqualTo(1_000);
        assertThat(cluster.node("n1").overdueMillis(ReclaimKind.TOMBSTONES))
                .isBetween(110_000L, 121_000L);

        cluster.start("n3");
        cluster.advanceMillis(10_000);
        repair();
        var _ = advanceUntil(() -> NODES.stream().allMatch(node -> keysOn(node) == 0));
        cluster.advanceMillis(10_000);

        assertThat(cluster.node("n1").overdueMillis(ReclaimKind.TOMBSTONES)).isZero();
    }
}
