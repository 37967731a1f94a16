package coterie.http.admin;

import static org.assertj.core.api.Assertions.assertThat;

import coterie.cluster.bucket.BucketProperties;
import coterie.cluster.bucket.Quorum.Kind;
import coterie.cluster.bucket.ReplicaCount;
import coterie.cluster.metadata.ClusterMetadata;
import coterie.cluster.metadata.ClusterVersion;
import coterie.cluster.metadata.Command;
import coterie.cluster.metadata.CommandResult;
import coterie.document.PlanDocument;
import coterie.ring.Member;
import coterie.ring.NodeId;
import coterie.ring.PartitionId;
import coterie.ring.Ring;
import java.util.List;
import java.util.Set;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;

/** Tests for which quorums a removal can lose acknowledged writes. */
class RemovalRiskTest {

    private ClusterMetadata metadata;

    /** Members beyond the first {@code homeSize} are in a second region. */
    private void createCluster(int size, int homeSize) {
        List<Member> members =
                IntStream.rangeClosed(1, size)
                        .mapToObj(i ->
                                new Member(
                                        new NodeId("n" + i),
                                        Member.DEFAULT_ZONE,
                                        1,
                                        i <= homeSize ? Member.HOME_REGION : "east"))
                        .toList();
        metadata =
                ClusterMetadata.initial(Ring.initial(members, 8)).upgradedTo(ClusterVersion.LATEST);
    }

    private void commit(Command command) {
        CommandResult result = metadata.apply(command);
        assertThat(result.rejection()).isNull();
        metadata = result.state();
    }

    /** The bucket has always had these properties, unless it exists. */
    private void setBucket(String name, int n, int w, Kind kind) {
        BucketProperties properties =
                new BucketProperties(
                        n,
                        ReplicaCount.Symbolic.ONE,
                        new ReplicaCount.Exactly(w),
                        kind,
                        BucketProperties.Conflict.SIBLINGS);
        commit(new Command.SetBucket(name, properties, !metadata.buckets().containsKey(name)));
    }

    private String replica(int position) {
        return metadata.membership()
                .ring()
                .replicas(PartitionId.of(0))
                .nodes()
                .get(position)
                .value();
    }

    private PlanDocument.Risk riskOfRemoving(String... dead) {
        return new RemovalRisk(
                        Stream.of(dead).map(NodeId::new).toList(),
                        metadata.membership().ring(),
                        metadata)
                .risk();
    }

    @Test
    void oneOfThreeMembersHoldsOnlyAQuorumOfOne() {
        createCluster(3, 3);
        setBucket("sloppy", 3, 2, Kind.SLOPPY);
        assertThat(riskOfRemoving("n3")).isNull();

        setBucket("fast", 3, 1, Kind.STRICT);
        setBucket("single", 1, 1, Kind.STRICT);
        assertThat(riskOfRemoving("n3"))
                .isEqualTo(new PlanDocument.Risk(List.of("fast"), false, false));
    }

    @Test
    void earlierQuorumsCountWhileTheyChange() {
        createCluster(5, 5);
        setBucket("raised-w", 3, 2, Kind.STRICT);
        setBucket("raised-w", 3, 3, Kind.STRICT);
        setBucket("raised-n", 3, 2, Kind.STRICT);
        setBucket("raised-n", 5, 3, Kind.STRICT);
        setBucket("wide", 5, 3, Kind.STRICT);

        assertThat(riskOfRemoving(replica(0), replica(1)))
                .isEqualTo(new PlanDocument.Risk(List.of("raised-n", "raised-w"), true, false));
    }

    @Test
    void fallbacksCountTowardsASloppyQuorum() {
        createCluster(8, 8);
        setBucket("sloppy", 3, 2, Kind.SLOPPY);

        assertThat(riskOfRemoving(replica(0), replica(4)))
                .isEqualTo(new PlanDocument.Risk(List.of("sloppy"), false, false));
    }

    @Test
    void theNewerRegionHoldsOnlyItsLocalQuorums() {
        createCluster(6, 3);
        setBucket("local", 3, 2, Kind.LOCAL);

        assertThat(riskOfRemoving("n4", "n5", "n6"))
                .isEqualTo(new PlanDocument.Risk(List.of("local"), false, false));
        assertThat(riskOfRemoving("n1", "n2", "n3").defaultBuckets()).isTrue();
        assertThat(riskOfRemoving("n1", "n4").buckets()).isEmpty();
    }

    @Test
    void aDamagedReplicaMayLackTheWrite() {
        createCluster(3, 3);
        commit(
                new Command.Damaged(
                        new NodeId("n2"),
                        Set.of(PartitionId.of(0)),
                        Command.Damaged.SingleCopies.NONE));

        assertThat(riskOfRemoving("n3").defaultBuckets()).isTrue();
    }
}
