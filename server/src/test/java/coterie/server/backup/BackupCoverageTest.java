package coterie.server.backup;

import static org.assertj.core.api.Assertions.assertThat;

import coterie.cluster.bucket.BucketProperties;
import coterie.cluster.bucket.Quorum;
import coterie.cluster.bucket.ReplicaCount;
import coterie.cluster.metadata.ClusterMetadata;
import coterie.cluster.metadata.Command;
import coterie.cluster.testkit.TestMetadata;
import coterie.ring.Member;
import coterie.ring.NodeId;
import coterie.ring.Ring;
import java.util.ArrayList;
import java.util.List;
import java.util.Set;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;

class BackupCoverageTest {

    /** The first {@code inHome} members are in one region, and the others in a second. */
    private static Ring ring(int members, int inHome) {
        List<Member> all =
                IntStream.rangeClosed(1, members)
                        .mapToObj(i ->
                                new Member(
                                        new NodeId("n" + i),
                                        Member.DEFAULT_ZONE,
                                        1,
                                        i <= inHome ? Member.HOME_REGION : "east"))
                        .toList();
        return Ring.initial(all, 16);
    }

    private static ClusterMetadata withBucket(
            ClusterMetadata metadata, int n, int w, Quorum.Kind kind, boolean forgets) {
        BucketProperties bucket =
                new BucketProperties(
                        n,
                        ReplicaCount.Symbolic.ONE,
                        new ReplicaCount.Exactly(w),
                        kind,
                        BucketProperties.Conflict.SIBLINGS);
        return metadata.apply(new Command.SetBucket("b", bucket, forgets)).state();
    }

    private static ClusterMetadata cluster(Ring ring, int n, int w, Quorum.Kind kind) {
        return withBucket(TestMetadata.of(ring), n, w, kind, true);
    }

    private static boolean isComplete(BackupCoverage coverage) {
        return coverage.incompleteBuckets().stream().noneMatch(line -> line.startsWith("b: "));
    }

    private static BackupCoverage without(ClusterMetadata metadata, String... members) {
        return new BackupCoverage(
                metadata, Stream.of(members).map(NodeId::new).collect(Collectors.toSet()));
    }

    private static List<Set<NodeId>> subsets(List<NodeId> nodes) {
        List<Set<NodeId>> subsets = new ArrayList<>();
        for (int mask = 0; mask < 1 << nodes.size(); mask++) {
            int bits = mask;
            subsets.add(
                    nodes.stream()
                            .filter(node -> (bits >> nodes.indexOf(node) & 1) == 1)
                            .collect(Collectors.toSet()));
        }
        return subsets;
    }

    @Test
    void aBucketIsCompleteUnlessMissingMembersFormAWriteQuorum() {
        for (int members = 1; members <= 6; members++) {
            Ring ring = ring(members, members);
            for (int n = 1; n <= 5; n++) {
                for (int w = 1; w <= n; w++) {
                    ClusterMetadata metadata = cluster(ring, n, w, Quorum.Kind.STRICT);
                    List<Set<NodeId>> quorums = writeQuorums(ring, n, Math.min(w, members));
                    for (Set<NodeId> missing :
                            subsets(ring.members().stream().map(Member::id).toList())) {
                        assertThat(isComplete(new BackupCoverage(metadata, missing)))
                                .as("n %s and w %s, without %s of %s", n, w, missing, members)
                                .isEqualTo(quorums.stream().noneMatch(missing::containsAll));
                    }
                }
            }
        }
    }

    private static List<Set<NodeId>> writeQuorums(Ring ring, int n, int w) {
        return ring.partitioner().all().stream()
                .flatMap(partition -> subsets(ring.replicas(partition).nodes(n)).stream())
                .filter(quorum -> quorum.size() == w)
                .toList();
    }

    @Test
    void theEarlierSettingsCountUntilTheirChangeHasEnded() {
        Ring ring = ring(3, 3);
        Quorum.Kind strict = Quorum.Kind.STRICT;

        assertThat(isComplete(without(cluster(ring, 3, 2, strict), "n3"))).isTrue();
        for (int earlierN : List.of(1, 3)) {
            ClusterMetadata raised =
                    withBucket(cluster(ring, earlierN, 1, strict), 3, 2, strict, false);
            assertThat(isComplete(without(raised, "n3"))).isFalse();
        }
    }

    @Test
    void aLocalBucketNeedsEnoughReplicasInEachRegion() {
        ClusterMetadata local = cluster(ring(6, 3), 3, 2, Quorum.Kind.LOCAL);
        ClusterMetadata strict = cluster(ring(6, 3), 3, 2, Quorum.Kind.STRICT);

        assertThat(isComplete(without(local, "n1", "n4"))).isTrue();
        assertThat(isComplete(without(local, "n4", "n5"))).isFalse();
        assertThat(isComplete(without(strict, "n4", "n5"))).isTrue();
        assertThat(isComplete(without(strict, "n4", "n5", "n6"))).isFalse();
    }

    @Test
    void aNewDiskDoesNotCountBesideAMissingMember() {
        BackupCoverage coverage = without(cluster(ring(3, 3), 3, 2, Quorum.Kind.STRICT), "n3");

        coverage.addUnrecordedLoss(new NodeId("n2"));

        assertThat(isComplete(coverage)).isFalse();
    }
}
