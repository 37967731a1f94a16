package coterie.simulator.cluster;

import static org.assertj.core.api.Assertions.assertThat;

import coterie.cluster.environment.Event;
import coterie.replication.repair.RepairRequest;
import coterie.ring.Epoch;
import coterie.ring.Key;
import coterie.ring.PartitionId;
import coterie.storage.merkle.LeafSpan;
import coterie.storage.merkle.VersionDigest;
import coterie.storage.update.ExpectedVersion;
import coterie.storage.update.Purge;
import java.nio.charset.StandardCharsets;
import java.util.List;
import org.junit.jupiter.api.Test;

/** Tests how a node handles invalid anti-entropy requests. */
class RepairResponderTest {

    private static final Epoch EPOCH = Epoch.FIRST;
    private static final PartitionId PARTITION = new PartitionId(0);
    private static final PartitionId NONEXISTENT_PARTITION = new PartitionId(4_000);

    private final ClusterTranscript cluster = new ClusterTranscript(3, false);

    @Test
    void invalidRequestsAreRejectedAndChangeNothing() {
        cluster.write("n1", "a", 3, 3);
        cluster.settle();
        Key otherKey = Key.of("b0", "k1".getBytes(StandardCharsets.UTF_8));
        ExpectedVersion otherVersion = new ExpectedVersion(otherKey, VersionDigest.NONE);
        List<RepairRequest<?>> invalidRequests =
                List.of(
                        // A wrong epoch, and a partition that does not exist.
                        new RepairRequest.TreeNode(1, new Epoch(99), PARTITION, 2, 0, 0),
                        new RepairRequest.TreeNode(2, EPOCH, NONEXISTENT_PARTITION, 2, 0, 0),
                        // Records that the two nodes do not share,
                        // and a tree node that does not exist.
                        new RepairRequest.TreeNode(3, EPOCH, PARTITION, 9, 0, 0),
                        new RepairRequest.TreeNode(4, EPOCH, PARTITION, 9, 1, 16),
                        new RepairRequest.LeafVersions(
                                5, EPOCH, PARTITION, 9, new LeafSpan(0, 0, 0), null, 1),
                        new RepairRequest.RehashLeaves(
                                6, EPOCH, NONEXISTENT_PARTITION, new LeafSpan(0, 0, 1)),
                        // A tombstone of another partition.
                        new RepairRequest.CollectTombstones(
                                7,
                                EPOCH,
                                PARTITION,
                                RepairRequest.Phase.DROP,
                                List.of(
                                        new Purge(otherVersion),
                                        new Purge(
                                                new ExpectedVersion(
                                                        keyOutsidePartitionZero(),
                                                        VersionDigest.NONE))),
                                List.of()));

        for (RepairRequest<?> request : invalidRequests) {
            cluster.injectMessage("n1", "n2", request);
            cluster.advanceMillis(100);
        }

        assertThat(cluster.eventCount(Event.REPAIR_REQUEST_REJECTED))
                .isEqualTo(invalidRequests.size());
        assertThat(cluster.durableRecord("n1").siblings().values()).hasSize(1);
        assertThat(cluster.violations()).isEmpty();
    }

    /** A negative hash is in the upper half of the ring, whatever the number of partitions. */
    private static Key keyOutsidePartitionZero() {
        for (int i = 0; ; i++) {
            Key key = Key.of("b", new byte[] {(byte) i});
            if (key.hash() < 0) {
                return key;
            }
        }
    }
}
