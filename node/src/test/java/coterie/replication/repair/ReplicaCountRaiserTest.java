package coterie.replication.repair;

import static org.assertj.core.api.Assertions.assertThat;

import coterie.cluster.bucket.BucketProperties;
import coterie.cluster.bucket.Quorum;
import coterie.cluster.bucket.ReplicaCount;
import coterie.cluster.metadata.Command;
import coterie.cluster.testkit.TestRings;
import coterie.node.testkit.ScriptedCluster;
import coterie.replication.ShardFixture;
import coterie.replication.replica.WriteRequest;
import coterie.ring.Key;
import coterie.ring.NodeId;
import coterie.ring.PartitionId;
import coterie.storage.row.ReplicatedRecord;
import coterie.storage.update.Merge;
import coterie.storage.update.Slot;
import coterie.storage.update.StoreHint;
import java.util.List;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;

/**
 * A bucket whose n is raised from 1 to 2 counts as uncopied until the second replica has its keys.
 */
class ReplicaCountRaiserTest {
    private static final List<Key> KEYS =
            IntStream.range(0, 70).mapToObj(ShardFixture::key).toList();

    private final ScriptedCluster cluster = new ScriptedCluster(2, 1);
    private final List<NodeId> replicas =
            TestRings.primaries(cluster.membership().ring(), KEYS.getFirst(), 2);
    private final String first = replicas.getFirst().value();

    enum Obstacle {
        NONE,
        REJECTED_SCAN,
        FULL_DISK,
        FAILED_COMMITS,
        FULL_PEER,
        RESTART
    }

    ReplicaCountRaiserTest() {
        cluster.applyMetadata(new Command.SetStrongCopies(3));
        setN(1);
        cluster.advanceMillis(5_000);
    }

    private void setN(int n) {
        ReplicaCount one = ReplicaCount.Symbolic.ONE;
        cluster.applyMetadata(
                new Command.SetBucket(
                        "b",
                        new BucketProperties(
                                n,
                                one,
                                one,
                                Quorum.Kind.SLOPPY,
                                BucketProperties.Conflict.SIBLINGS)));
    }

    /** Returns whether the first replica confirms the copy within the time. */
    private boolean becomesCopied(int millis) {
        long checkId = cluster.metadata().bucket("b").quorumChange().checkId();
        var query = new IsCopied(0, cluster.membership().epoch(), PartitionId.of(0), "b", checkId);
        for (int i = 0; i < millis; i++) {
            cluster.clearSentMessages();
            cluster.node(first).peerListener().onMessage(replicas.getLast(), query);
            cluster.advanceMillis(1);
            if (cluster.sentBy(first, IsCopied.Copied.class).stream()
                    .anyMatch(IsCopied.Copied::isCopied)) {
                return true;
            }
        }
        return false;
    }

    private void assertCopiedAsSoonAsReported(List<Key> keys) {
        assertThat(becomesCopied(60_000)).isTrue();
        cluster.crash(first);
        assertThat(keys).allMatch(key -> cluster.hasRecord(replicas.getLast(), key));
    }

    @ParameterizedTest
    @EnumSource
    void bucketIsCopiedOnlyAfterTheObstacleIsGone(Obstacle obstacle) {
        KEYS.forEach(key -> cluster.store(first, key, ShardFixture.siblingsWithCounter(1), 1));
        switch (obstacle) {
            case NONE -> {}
            case REJECTED_SCAN -> cluster.shard(first).rejectReads(() -> true);
            case FULL_DISK -> {
                cluster.disk(first).fill(false);
                // Raising needs no space, so another write must make the engine notice.
                cluster.engine(first)
                        .update(
                                ShardFixture.key(99),
                                new Merge(
                                        new ReplicatedRecord(
                                                ShardFixture.siblingsWithCounter(1), 2),
                                        false),
                                _ -> {});
                cluster.shard(first).requestFlush();
                cluster.advanceMillis(2_000);
                assertThat(cluster.engine(first).isFull()).isTrue();
            }
            case FAILED_COMMITS -> cluster.disk(first).failSyncs(1);
            case FULL_PEER -> cluster.disk(replicas.getLast().value()).fill(false);
            case RESTART -> cluster.crash(first);
        }
        setN(2);
        if (obstacle == Obstacle.RESTART) {
            cluster.start(first);
        } else if (obstacle != Obstacle.NONE) {
            assertThat(becomesCopied(obstacle == Obstacle.FAILED_COMMITS ? 1_000 : 10_000))
                    .isFalse();
        }
        cluster.shard(first).rejectReads(() -> false);
        replicas.forEach(node -> cluster.disk(node.value()).clearFaults());

        assertCopiedAsSoonAsReported(KEYS);
    }

    @Test
    void hintOfTheEarlierNIsAwaitedAndCopied() {
        ReplicatedRecord record = new ReplicatedRecord(ShardFixture.siblingsWithCounter(1), 1);
        cluster.setMessageFilter((_, message) -> !(message instanceof WriteRequest.DeliverHint));
        cluster.update(
                replicas.getLast().value(),
                new Slot.Hint(replicas.getFirst(), KEYS.getFirst()),
                new StoreHint(record, true));
        setN(2);
        assertThat(becomesCopied(10_000)).isFalse();

        cluster.setMessageFilter((_, _) -> true);

        assertCopiedAsSoonAsReported(KEYS.subList(0, 1));
    }
}
