package coterie.replication.repair;

import static org.assertj.core.api.Assertions.assertThat;

import coterie.replication.api.BucketProperties;
import coterie.replication.membership.metadata.ClusterMetadata;
import coterie.replication.membership.metadata.Command;
import coterie.replication.repair.CorruptShardRule.CorruptShard;
import coterie.replication.repair.CorruptShardRule.Decision;
import coterie.replication.repair.CorruptShardRule.PeerHealth;
import coterie.replication.repair.CorruptShardRule.SetAside;
import coterie.replication.repair.CorruptShardRule.Stop;
import coterie.replication.repair.CorruptShardRule.Wait;
import coterie.ring.Member;
import coterie.ring.NodeId;
import coterie.ring.PartitionId;
import coterie.ring.Ring;
import coterie.ring.RingChange;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;

class CorruptShardRuleTest {

    private static final PartitionId PARTITION = new PartitionId(0);
    private static final PeerHealth WHOLE = new PeerHealth(false, Set.of(), true);

    private ClusterMetadata metadata = cluster(5);
    private final List<NodeId> replicas = metadata.membership().ring().replicas(PARTITION).nodes(5);
    private NodeId self = replicas.getFirst();
    private final NodeId peer = replicas.get(1);
    private final Map<NodeId, PeerHealth> reports =
            new TreeMap<>(Map.of(peer, WHOLE, replicas.get(2), WHOLE));
    private CorruptShard shard = new CorruptShard(List.of(PARTITION), false, 0);

    private static ClusterMetadata cluster(int members) {
        return ClusterMetadata.initial(
                Ring.initial(
                        IntStream.rangeClosed(1, members)
                                .mapToObj(i -> Member.of(new NodeId("n" + i)))
                                .toList(),
                        16));
    }

    private void apply(Command command) {
        metadata = metadata.apply(command).state();
    }

    private void setN(int n) {
        BucketProperties usual = BucketProperties.DEFAULT;
        apply(
                new Command.SetBucket(
                        "b",
                        new BucketProperties(
                                n, usual.r(), usual.w(), usual.kind(), usual.conflict())));
    }

    private Decision decide() {
        return CorruptShardRule.decide(self, shard, metadata, reports);
    }

    private void assertStops(String reason) {
        assertThat(decide())
                .isInstanceOfSatisfying(
                        Stop.class, stop -> assertThat(stop.reason()).contains(reason));
    }

    private void assertWaitsFor(NodeId... peers) {
        assertThat(decide()).isEqualTo(new Wait(new TreeSet<>(List.of(peers))));
    }

    @Test
    void onlyTheReplicasOfTheLargestNMustReport() {
        assertThat(decide()).isEqualTo(new SetAside());
        setN(4);
        assertWaitsFor(replicas.get(3));
    }

    @Test
    void withStrongKeysThePeersOfOtherShardsMustReportToo() {
        apply(new Command.SetDisk(self, 1));
        assertWaitsFor(replicas.get(3), replicas.get(4));
    }

    @Test
    void aSingleMemberStops() {
        metadata = cluster(1);
        self = new NodeId("n1");
        assertStops("no other member");
    }

    @Test
    void aBucketThatHasOrHadOneReplicaStopsTheNode() {
        apply(new Command.SetStrongCopies(3));
        setN(1);
        assertStops("bucket 'b'");
        setN(3);
        assertStops("bucket 'b'");
    }

    @Test
    void oneCopyOfStrongKeysStopsTheNodeOnceTheyAreInUse() {
        apply(new Command.SetStrongCopies(1));
        assertThat(decide()).isEqualTo(new SetAside());
        apply(new Command.SetDisk(self, 1));
        assertStops("strong keys");
    }

    @Test
    void recordsWithOneReplicaStopTheNode() {
        shard = new CorruptShard(List.of(PARTITION), true, 0);
        assertStops("N = 1");
    }

    @Test
    void aCorruptOrRefillingPeerStopsTheNodeEvenIfAnotherIsSilent() {
        reports.clear();
        reports.put(peer, new PeerHealth(true, Set.of(), false));
        assertStops(peer + " has a corrupt shard too");
        reports.put(peer, new PeerHealth(false, Set.of(PARTITION), true));
        assertStops(peer + " is still refilling");
    }

    @Test
    void aPeerThatIsUnsettledOrRefillsOtherPartitionsIsAwaited() {
        reports.put(peer, new PeerHealth(false, Set.of(), false));
        assertWaitsFor(peer);
        reports.put(peer, new PeerHealth(false, Set.of(new PartitionId(1)), true));
        assertWaitsFor(peer);
    }

    @Test
    void aMemberThatIsBeingRemovedIsNeitherAwaitedNorCountedAsACopy() {
        reports.remove(peer);
        assertWaitsFor(peer);
        apply(new Command.Begin(new RingChange.Remove(peer, false), null));
        assertThat(decide()).isEqualTo(new SetAside());
        setN(2);
        assertStops("no other member");
    }

    @Test
    void aShardIsSetAsideOnlyUpToTheLimit() {
        int limit = CorruptShardRule.MAX_SET_ASIDE_COPIES;
        shard = new CorruptShard(List.of(PARTITION), false, limit - 1);
        assertThat(decide()).isEqualTo(new SetAside());
        shard = new CorruptShard(List.of(PARTITION), false, limit);
        assertStops("replace the disk");
    }
}
